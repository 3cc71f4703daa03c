# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
: "${into:?}" "${scratch:?}" "${packages:?}"

# Spark's source for Kafka. Spark itself has the other dependencies.
command -v mvn >/dev/null || tools/setup workloads
MAVEN_OPTS="${MAVEN_OPTS-} -XX:TieredStopAtLevel=1" mvn --batch-mode --quiet \
  --file "$packages/spark_kafka.pom.xml" -Dmaven.repo.local="$scratch/maven" \
  validate >"$scratch/log" 2>&1 || { cat "$scratch/log" && exit 1; }
mkdir "$into"
find "$scratch/maven" '(' -name '*kafka*.jar' -o -name 'commons-pool2-*.jar' ')' \
  -exec mv -t "$into" {} +
grep -v '^#' "$packages/spark_kafka.pins" \
  | (cd "$into" && sha256sum --check --quiet)
