# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
: "${into:?}" "${scratch:?}" "${packages:?}"

# Unpacked, because installing it would start the system's log daemon. Apt
# checks the hashes.
mapfile -t pins < <(grep -v '^#' "$packages/rsyslog.pins")
cd "$scratch" || exit
apt-get download -qq "${pins[@]}"
for package in *.deb; do dpkg-deb -x "$package" root; done
mkdir "$into"
mv root/usr/sbin "$into"
mv root/usr/lib/*-linux-gnu "$into/lib"
