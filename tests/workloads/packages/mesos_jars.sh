# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
: "${into:?}" "${scratch:?}" "${packages:?}"

command -v mvn >/dev/null || tools/setup workloads
MAVEN_OPTS="${MAVEN_OPTS-} -XX:TieredStopAtLevel=1" mvn --batch-mode --quiet \
  --file tests/workloads/jvm/pom.xml -Dmaven.repo.local="$scratch/maven" \
  validate >"$scratch/log" 2>&1 || { cat "$scratch/log" && exit 1; }
mkdir "$into"
find "$scratch/maven" '(' -name 'mesos-*.jar' -o -name 'protobuf-*.jar' ')' \
  -exec mv -t "$into" {} +
grep -v '^#' "$packages/mesos_jars.pins" \
  | (cd "$into" && sha256sum --check --quiet)
