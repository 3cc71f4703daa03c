# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
#
# For tests in a qemu guest, which has Debian's cloud kernel and no network.
kernel=$PWD/build/v2-guest/kernel
architecture=amd64
qemu=(qemu-system-x86_64 -M pc -cpu Nehalem)
console=ttyS0

fetch_kernel() (
  [[ ! -d $kernel ]] || return 0
  mkdir -p "${kernel%/*}"
  cd "${kernel%/*}" || return
  apt-get download -qq "$(apt-cache depends "linux-image-cloud-$architecture" \
    | awk '$1 == "Depends:" {print $2}')"
  dpkg-deb --extract linux-image-*.deb kernel
  rm linux-image-*.deb
)

# boot LOG KERNEL_OPTIONS QEMU_OPTION...: runs until a reboot or poweroff.
boot() {
  timeout 1200 "${qemu[@]}" -accel tcg -m 2048 -nic none \
    -display none -monitor none -serial "file:$1" -no-reboot \
    -kernel "$kernel"/boot/vmlinuz-* \
    -append "console=$console panic=-1 quiet loglevel=1 mitigations=off $2" "${@:3}" \
    || echo 'FAILED: qemu' >>"$1"
  cat "$1"
  grep -q '^all checks passed' "$1" && ! grep -q '^FAILED' "$1"
}

# add_v2_init ROOT: adds v2_guest_init, and what it needs beside the programs.
add_v2_init() {
  mkdir -p "$1"/{etc,proc,sys,dev,tmp}
  printf '%s\n' root:x:0:0::/tmp:/bin/sh nobody:x:65534:65534::/:/bin/sh >"$1/etc/passwd"
  cp "$kernel"/lib/modules/*/kernel/{fs/overlayfs/overlay,net/ipv4/{inet,tcp,udp}_diag}.ko "$1"
  cp tests/containers/guest_{builds,checks,lending,packages}.sh "$1"
  cp tests/containers/v2_guest_init "$1/init"
}

# boot_root ROOT BUSYBOX KERNEL_OPTIONS: boots a directory. The log is beside it.
boot_root() {
  (cd "$1" && find . | "$2" cpio -o -H newc 2>/dev/null) >"${1%/*}/initrd"
  boot "${1%/*}/log" "$3" -initrd "${1%/*}/initrd"
}

# boot_disk ROOT KERNEL_OPTIONS: boots a directory as a disk with ext4.
boot_disk() {
  local disk=${1%/*}/disk
  rm -f "$disk"
  touch "$1/switched"
  mke2fs -q -t ext4 -d "$1" "$disk" 4G
  boot "${1%/*}/log" "root=/dev/nvme0n1 rw rootwait init=/init $2" \
    -drive "file=$disk,format=raw,if=none,id=disk,cache=unsafe" \
    -device nvme,drive=disk,serial=1
}
