# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=dash
#
# Builds and runs a Dockerfile, for v2_guest_init.
check_builds() {
  # As systemd leaves a machine.
  mount -o remount,nsdelegate,memory_recursiveprot /sys/fs/cgroup
  mount --make-rshared /
  agorad local --agents 1 --work-dir /var/lib/local --log-level error &
  await 'agora agents | grep attached && agora app list'
  check '"cgroups": "v2"' agora --output json agents
  # Without this, `up` would wait for such an agent until its timeout.
  check '"builds"' agora --output json agents
  [ "$failed" = 0 ] || return

  mkdir /tmp/shop && cd /tmp/shop && cp /bin/busybox . || return
  cat >Dockerfile <<'END'
FROM scratch
COPY busybox /bin/
RUN ["/bin/busybox", "--install", "-s", "/bin"]
WORKDIR /www
RUN sleep 900 & echo $! >pid && cat /sys/fs/cgroup/memory.max >limit
RUN --network=none kill -0 $(cat pid) 2>leftover || true
CMD ["httpd", "-f", "-p", "127.0.0.1:8099"]
END
  # The guest has no CNI plugins, and so no bridge.
  echo 'services: {web: {build: {network: host}, network_mode: host}}' >compose.yaml
  if ! agora up --build-mem 512 --wait --timeout 10m >/tmp/up.log 2>&1; then
    echo 'FAILED: agora up'
    failed=1
    tail -n 40 /tmp/up.log /var/lib/local/*.log
    return
  fi
  await 'wget -qO- 127.0.0.1:8099/limit'
  check '^536870912 $' wget -qO- 127.0.0.1:8099/limit
  check 'No such process' wget -qO- 127.0.0.1:8099/leftover
}
