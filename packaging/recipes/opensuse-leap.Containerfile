# openSUSE Leap for the hosts of a cluster. See docs/how-to/build-an-os-image.md.
FROM registry.opensuse.org/opensuse/leap:16.0
RUN zypper --non-interactive update --no-recommends \
    && zypper --non-interactive install --no-recommends \
        systemd systemd-networkd systemd-resolved udev dbus-broker kmod util-linux e2fsprogs dosfstools shadow \
        iproute2 findutils grep sed procps iputils less \
        util-linux-systemd ca-certificates ca-certificates-mozilla chrony curl logrotate pam pciutils smartmontools \
        containerd containerd-ctr runc cni-plugins iptables nftables conntrack-tools ethtool socat bind-utils \
        open-iscsi nvme-cli cryptsetup device-mapper lvm2 mdadm multipath-tools nfs-client nfs-kernel-server parted \
        thin-provisioning-tools xfsprogs gawk kernel-default-devel gcc make \
        kernel-firmware-bnx2 kernel-firmware-network kernel-firmware-qlogic kernel-firmware-realtek \
        $([ "$(uname -m)" != x86_64 ] || echo ucode-amd ucode-intel) efibootmgr \
        kernel-default dracut openssh-server qrencode sudo tar timezone tpm2.0-tools zstd \
    && zypper clean --all \
    && systemctl enable sshd
