# A Kairos core image, which has systemd and a kernel, for the hosts of a cluster. `corbel image build` makes an
# initrd without immucore and masks Kairos' units, since Corbel mounts the disk, runs the stages and upgrades the host.
ARG TARGETARCH
ARG BASE=quay.io/kairos/ubuntu:24.04-core-${TARGETARCH}-generic-v3.5.0
FROM $BASE
ARG PACKAGE_GROUPS="base|kubernetes|dns|san|storage"
COPY debian-packages /usr/share/corbel/
# Kairos removes dracut once it has made its own initrd.
RUN apt-get update \
    && DEBIAN_FRONTEND=noninteractive apt-get upgrade --yes \
    && DEBIAN_FRONTEND=noninteractive apt-get install --yes --no-install-recommends \
        "linux-headers-$(ls /usr/lib/modules | sort -V | tail -n 1)" dracut gcc make \
        $(grep -E "^[^#].* ($PACKAGE_GROUPS)\$" /usr/share/corbel/debian-packages | cut -d ' ' -f 1) \
    && rm -r /var/lib/apt/lists/*
# Ubuntu blocks the drivers of watchdogs, without which a system that hangs is not restarted.
RUN for driver in $(find /usr/lib/modules -path '*/drivers/watchdog/*.ko*' -printf '%f\n'); do \
        find /usr/lib -path '*/modprobe.d/blacklist_linux*.conf' -exec sed -i "/^blacklist ${driver%%.*}\$/d" {} +; \
    done
