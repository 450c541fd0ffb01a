# The system of the installer: Debian 13 without containerd. A host runs it until it gets the system of its profile.
ARG BASE=docker.io/library/debian:trixie-slim
FROM $BASE
ARG PACKAGE_GROUPS="base|machine|kernel|firmware|trixie"
ARG DEBIAN_MIRROR=http://deb.debian.org
COPY debian-packages /usr/share/corbel/
# Firmware is in a separate component.
RUN sed -i -e 's/^Components: main$/& non-free-firmware/' -e "s|http://deb.debian.org|$DEBIAN_MIRROR|" \
        /etc/apt/sources.list.d/debian.sources \
    && apt-get update \
    && DEBIAN_FRONTEND=noninteractive apt-get upgrade --yes \
    && DEBIAN_FRONTEND=noninteractive apt-get install --yes --no-install-recommends \
        $(grep -E "^[^#].* ($PACKAGE_GROUPS)(-$(dpkg --print-architecture))?\$" /usr/share/corbel/debian-packages \
            | cut -d ' ' -f 1 | sed "s/ARCH/$(dpkg --print-architecture)/") \
    && rm -r /var/lib/apt/lists/*
