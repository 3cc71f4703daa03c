# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
: "${into:?}" "${scratch:?}" "${packages:?}"

if ! command -v micromamba >/dev/null; then
  echo "OpenSearch comes from conda-forge: install micromamba first" >&2
  exit 1
fi
read -r version hash < <(grep -v '^#' "$packages/opensearch.pins")
# Its only dependency is a JDK, and the machine has one.
micromamba create --quiet --yes --prefix "$scratch/env" --no-deps \
  --always-copy --override-channels --channel conda-forge \
  "opensearch==${version}[sha256=$hash]"
mv "$scratch/env/libexec/opensearch" "$into"
# conda drops empty directories, and the server needs this one.
mkdir "$into/plugins"
