# Debian 12 for the hosts of a cluster. See docs/how-to/build-an-os-image.md.
ARG BASE=docker.io/library/debian:bookworm-slim
FROM $BASE
ARG PACKAGE_GROUPS="base|kubernetes|dns|san|storage|netboot|machine|kernel|firmware|headers"
ARG DEBIAN_MIRROR=http://deb.debian.org
COPY debian-packages /usr/share/corbel/
# While lvm2 is installed, it scans disks, which here are those of the build machine. It would copy their volume groups
# into the image, and the scan of a newer lvm2 never ends under Buildah's seccomp profile.
RUN mkdir /etc/lvm-build && echo 'devices { global_filter = ["r|.*|"] }' > /etc/lvm-build/lvm.conf
# Firmware is in a separate component.
RUN sed -i -e 's/^Components: main$/& non-free-firmware/' -e "s|http://deb.debian.org|$DEBIAN_MIRROR|" \
        /etc/apt/sources.list.d/debian.sources \
    && apt-get update \
    && DEBIAN_FRONTEND=noninteractive apt-get upgrade --yes \
    && DEBIAN_FRONTEND=noninteractive LVM_SYSTEM_DIR=/etc/lvm-build apt-get install --yes --no-install-recommends \
        $(grep -E "^[^#].* ($PACKAGE_GROUPS)(-$(dpkg --print-architecture))?\$" /usr/share/corbel/debian-packages \
            | cut -d ' ' -f 1 | sed "s/ARCH/$(dpkg --print-architecture)/") \
    && rm -r /var/lib/apt/lists/* /etc/lvm-build
