# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
: "${into:?}" "${scratch:?}" "${packages:?}"

/usr/bin/python3 -c 'import pip, setuptools' 2>/dev/null || tools/setup workloads
# pip unpacks the archive to read its metadata. Taking that tree saves
# unpacking 300 MB again, and packing and unpacking a wheel.
TMPDIR=$scratch /usr/bin/python3 -m pip download --quiet --no-clean \
  --no-cache-dir --no-deps --no-build-isolation --require-hashes \
  --requirement "$packages/spark.pins" --dest "$scratch"
unpacked=$(echo "$scratch"/pip-download-*/pyspark*)
mkdir -p "$into/python"
mv "$unpacked"/deps/{bin,jars} "$into"
mv "$unpacked/lib" "$into/python"
