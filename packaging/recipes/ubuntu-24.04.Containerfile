# Ubuntu 24.04 for the hosts of a cluster. See docs/how-to/build-an-os-image.md.
FROM docker.io/library/ubuntu:24.04
ARG PACKAGE_GROUPS="base|kubernetes|dns|san|storage|machine"
COPY debian-packages /usr/share/corbel/
# While lvm2 is installed, it scans disks, which here are those of the build machine. It would copy their volume groups
# into the image, and the scan of a newer lvm2 never ends under Buildah's seccomp profile.
RUN mkdir /etc/lvm-build && echo 'devices { global_filter = ["r|.*|"] }' > /etc/lvm-build/lvm.conf
RUN apt-get update \
    && DEBIAN_FRONTEND=noninteractive apt-get upgrade --yes \
    && DEBIAN_FRONTEND=noninteractive LVM_SYSTEM_DIR=/etc/lvm-build apt-get install --yes --no-install-recommends \
        linux-image-generic linux-headers-generic gcc make \
        $(grep -E "^[^#].* ($PACKAGE_GROUPS)\$" /usr/share/corbel/debian-packages | cut -d ' ' -f 1) \
    && rm -r /var/lib/apt/lists/* /etc/lvm-build
# Ubuntu blocks the drivers of watchdogs, without which a system that hangs is not restarted.
RUN for driver in $(find /usr/lib/modules -path '*/drivers/watchdog/*.ko*' -printf '%f\n'); do \
        sed -i "/^blacklist ${driver%%.*}\$/d" /usr/lib/modprobe.d/blacklist_linux*.conf; \
    done
# The image has this user, whom the administrators of a host do not expect.
RUN userdel --remove ubuntu
