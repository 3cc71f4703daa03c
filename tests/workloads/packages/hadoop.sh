# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
: "${into:?}" "${packages:?}"

"$packages/copy-jars" hadoop
# The HDFS daemons need their web pages, which only the tests' jar has.
cd "$into" || exit
jar --extract --file lib/hadoop-hdfs-*-tests.jar webapps
rm lib/hadoop-hdfs-*-tests.jar
