# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
: "${into:?}" "${packages:?}"

"$packages/copy-jars" alluxio
mkdir "$into/client"
mv "$into"/lib/alluxio-shaded-client-*.jar "$into/client"
# A second binding for SLF4J, which would win or lose by the order of files.
rm "$into"/lib/slf4j-log4j12-*.jar
