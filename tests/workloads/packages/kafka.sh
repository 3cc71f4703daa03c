# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
: "${into:?}" "${scratch:?}" "${packages:?}"

# Each release is laid out as in Kafka's archive: VERSION/libs/*.jar.
command -v mvn >/dev/null || tools/setup workloads
grep -v '^#' "$packages/kafka.pins" | while read -r version hash; do
  MAVEN_OPTS="${MAVEN_OPTS-} -XX:TieredStopAtLevel=1" mvn --batch-mode --quiet \
    --file "$packages/kafka.pom.xml" -Dkafka="$version" \
    -Dmaven.repo.local="$scratch/maven" validate </dev/null \
    >"$scratch/log" 2>&1 || { cat "$scratch/log" && exit 1; }
  libs=$into/$version/libs
  mkdir -p "$libs"
  # Maven adds plexus-utils to every extension.
  find "$scratch/maven" -name '*.jar' ! -name 'plexus-*' -exec mv -t "$libs" {} +
  found=$(cd "$libs" && sha256sum -- *.jar | LC_ALL=C sort | sha256sum)
  [[ $found == "$hash  -" ]] \
    || { echo "the jars of Kafka $version have the hash $found" && exit 1; }
done

# The tests' client. Apt checks its hash.
cd "$scratch" || exit
apt-get download -qq librdkafka1=2.0.2-1 python3-confluent-kafka=1.7.0-4
for package in *.deb; do dpkg-deb -x "$package" "$into/client"; done
