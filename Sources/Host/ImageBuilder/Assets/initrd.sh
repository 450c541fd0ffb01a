#!/bin/sh
# The builder puts this before start-installer and start-slot, which run in an initrd without udev.
export PATH=/usr/sbin:/usr/bin:/sbin:/bin

mount_kernel_files() {
    mkdir -p /dev /proc /sys
    mount -t devtmpfs devtmpfs /dev
    mount -t proc proc /proc
    mount -t sysfs sysfs /sys
}

# Loads the drivers of the devices that have appeared so far, as udev would. An initrd needs no network and no
# sound, and a graphics driver without its firmware may blank the screen.
load_drivers() {
    set -- isofs loop squashfs mmc_block
    for file in /sys/bus/*/devices/*/modalias; do
        read -r name < "$file" || continue
        case $name in "" | cpu:* | pci:*bc0[234]sc* | virtio:d00000010*) ;; *) set -- "$@" "$name" ;; esac
    done 2> /dev/null
    modprobe -a -b -q -- "$@" 2> /dev/null
}
