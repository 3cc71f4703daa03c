# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
: "${into:?}" "${scratch:?}" "${packages:?}"

# Elastic's distribution for plugin tests: the server, with few of its modules.
read -r version hash < <(grep -v '^#' "$packages/elasticsearch.pins")
group=org.elasticsearch.distribution.integ-test-zip
command -v mvn >/dev/null || tools/setup workloads
cd "$scratch" || exit
MAVEN_OPTS="${MAVEN_OPTS-} -XX:TieredStopAtLevel=1" mvn --batch-mode --quiet \
  -Dmaven.repo.local=maven -DoutputDirectory=. \
  org.apache.maven.plugins:maven-dependency-plugin:3.6.1:copy \
  -Dartifact="$group:elasticsearch:$version:zip" >log 2>&1 \
  || { cat log && exit 1; }
echo "$hash  elasticsearch-$version.zip" | sha256sum --check --quiet
jar --extract --file "elasticsearch-$version.zip"
mv "elasticsearch-$version" "$into"
chmod +x "$into"/bin/*
