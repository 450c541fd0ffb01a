#!/bin/sh
# The first program of a host's system. It finds, checks and mounts the partition CORBEL_DATA, and continues with
# start-system. If even that fails, the kernel panics and the machine restarts.
set -eu
export PATH=/usr/sbin:/usr/bin:/sbin:/bin

for place in "proc /proc" "sysfs /sys" "devtmpfs /dev" "tmpfs /run"; do
    type=${place% *} directory=${place#* }
    mountpoint -q "$directory" || mount -t "$type" "$type" "$directory"
done
# The agent keeps the input of commands there, also for the stages that run before systemd has mounted it.
mkdir -p /dev/shm

# dracut's systemd leaves this directory, which programs take as the sign that systemd runs.
rm -rf /run/systemd/system

# From here on, no failure may keep a good system from starting: even without its disk it can report what is wrong.
warn() { echo "corbel: $*" > /dev/console; }

# Another disk may have the same labels: only the one that the system was started from counts.
system=$(readlink -f "/sys/dev/block/$(mountpoint -d /)")
# With Secure Boot, dm-verity is between the root and its slot.
is_signed() { grep -q ' corbel\.signed=' /proc/cmdline; }
! is_signed || system=$(readlink -f "$system"/slaves/*)
disk=${system%/*}
partition() { for file in "$disk"/*/uevent; do if grep -qx "PARTNAME=$1" "$file"; then sed -n 's|^DEVNAME=|/dev/|p' "$file"; fi; done; }
mkdir -p /run/udev/rules.d
# Nor may another disk have the links in the meantime. udev's own rules give the partitions of a mirror none.
printf 'SUBSYSTEM=="block", ENV{PARTNAME}=="CORBEL_*", %s\n' \
    "DEVPATH==\"${disk#/sys}/*\", SYMLINK+=\"disk/by-partlabel/\$env{PARTNAME}\", OPTIONS+=\"link_priority=100\"" \
    "DEVPATH!=\"${disk#/sys}/*\", SYMLINK=\"corbel-unused/%k\"" > /run/udev/rules.d/90-corbel.rules

data=/run/corbel-data
data_device=$(partition CORBEL_DATA)
mkdir -p "$data"
# A copy of a whole disk has the same IDs, and either of the two may start. An etcd member that returns with old data
# can damage its whole cluster, so in this case even a good system does not start: at the first boot with a
# copy, whoever put it in is still there. If the copy was there before, and a new OS image on trial is the first to notice
# it, the restart leads back to the previous OS image.
#
# Only the disks of hosts are read, since any other disk may be broken and delay every boot.
# shellcheck disable=SC2046 # Each partition is one argument.
copies=$(disk=/sys/class/block; blkid --cache-file /dev/null --output device --match-token \
    "PARTUUID=$(blkid --match-tag PARTUUID --output value "$data_device")" $(partition CORBEL_DATA)) || copies=
# A multipath disk appears once for each path, always with the same worldwide name. The kernel itself combines the paths
# to an NVMe disk.
disks=$(for copy in $copies; do
    grep -s '^naa\.' "/sys/class/block/${copy##*/}/../device/wwid" || echo "$copy"
done | sort -u)
# A disk that has dropped out of a mirror is a copy too, but the RAID knows that it is the older one.
if [ ! -d "$disk/md" ] && [ "$(echo "$disks" | wc -l)" -gt 1 ]; then
    warn "this machine has a disk and its copy. Switch it off, remove the one with the older date, and start it:"
    for copy in $copies; do
        warn "$copy, last used on $(dumpe2fs -h "$copy" 2> /dev/null | sed -n 's/^Last write time: *//p')"
    done
    sleep 600
    echo b > /proc/sysrq-trigger
fi

# The disk of a virtual machine may be larger than the one that it was cloned from. Sizes are in sectors.
place=$disk/${data_device##*/} whole=/dev/${disk##*/}
grow_partition() {
    if [ $(($(cat "$disk/size") - $(cat "$place/start") - $(cat "$place/size"))) -gt 8192 ]; then
        echo ', +' | sfdisk --quiet --force --no-reread --no-tell-kernel -N 4 "$whole" || return
        partx --update --nr 4 "$whole"
    fi
}

/usr/lib/corbel/erase-data finish "$data_device" || { warn "cannot erase $data_device" && sleep 600; exit 1; }

seed=$(partition CORBEL_B)
is_encrypted() { blkid --probe --match-types crypto_LUKS --match-tag TYPE "$data_device" | grep -q crypto_LUKS; }
if is_signed || is_encrypted || /usr/lib/corbel/encrypted-data is-new "$seed"; then
    ! /usr/lib/corbel/encrypted-data is-new "$seed" || grow_partition || warn "cannot grow $data_device"
    # The TPM may still release its key, so nothing else may run.
    /usr/lib/corbel/encrypted-data open "$seed" "$data_device" || {
        warn "cannot open $data_device: this machine restarts in a minute"
        sleep 60
        exit 1
    }
    [ ! -e /dev/mapper/corbel-data ] || data_device=/dev/mapper/corbel-data
    # An OS image without cryptsetup ends here, so e2fsck never repairs encrypted data.
    ! is_encrypted || { warn "this OS image cannot open encrypted data" && sleep 60; exit 1; }
fi

# Status 1 means that errors were corrected.
check() { e2fsck "$1" "$data_device" || [ $? -le 1 ]; }
check -p || check -y || warn "$data_device is damaged"
# From here on, the machine restarts if systemd, which feeds the hardware watchdog, is not running after half an hour.
# The check above has no such limit: on a large disk it may take longer, and would start again at every boot.
{ sleep 1800; [ -d /run/systemd/system ] || echo b > /proc/sysrq-trigger; } &
# Without its data, a host cannot run its agent. The disk may have failed only for a moment, so the machine tries again.
mount -o noatime "$data_device" "$data" || {
    warn "$data_device cannot be used: this machine restarts in ten minutes"
    { sleep 600; echo b > /proc/sysrq-trigger; } &
    mount -o ro,noload "$data_device" "$data" || mount -t tmpfs tmpfs "$data" || warn "cannot mount anything at $data"
}

if [ "$(findmnt --noheadings --output SOURCE "$data")" = /dev/mapper/corbel-data ]; then
    /usr/lib/corbel/encrypted-data keep-key "$data" "$(partition CORBEL_DATA)" || warn "cannot save the recovery key"
fi

# Only the agent can end a trial, so the machine restarts if the agent does not run for the validation timeout of its
# task, which is the last one in the journal, but at least a minute. The agent removes /run/corbel-trial when it commits
# the slot. After a fallback, the note in trial-boot tells the previous OS image how far this one got.
supervise_trial() {
    limit=$(grep -aos '"validateTimeoutSeconds":[0-9]*' "$data/journal" | sed -n '$s/.*://p')
    [ "${limit:=600}" -ge 60 ] || limit=60
    echo "$limit" > /run/corbel-trial
    { echo started > "$data/trial-boot" && sync "$data/trial-boot" "$data"; } || true
    {
        while sleep "$limit" && [ -e /run/corbel-trial ]; do
            rm /run/corbel-trial-alive 2> /dev/null && continue
            # A disk that hangs must not prevent the restart.
            { echo agent > /var/lib/corbel/trial-boot && sync /var/lib/corbel/trial-boot; } &
            sleep 5
            echo b > /proc/sysrq-trigger
            break
        done
    } &
}
# The boot loader passes this argument to systems on trial only.
! grep -q hung_task_panic=1 /proc/cmdline || supervise_trial

grow_data() { grow_partition && resize2fs "$data_device" > /dev/null 2>&1; }
# Only a new host has this file: the agent removes it once its configuration names a hub.
if [ -e "$data/installer-user-data.json" ]; then
    grow_data || warn "cannot grow $data_device to the end of its disk"
    corbel-agent cidata "$data" || warn "the site's user data (cidata) is not used"
fi

exec /usr/lib/corbel/start-system "/dev/${system##*/}" "$data_device" "$@"
