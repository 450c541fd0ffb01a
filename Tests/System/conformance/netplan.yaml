# Networks that Corbel accepts. Those named after a tool have the keys and the shape of that tool's output.
maas-bond:
  version: 2
  ethernets:
    eno1: {match: {macaddress: "00:00:5e:00:53:01"}, mtu: 9000, set-name: eno1}
    eno2: {match: {macaddress: "00:00:5e:00:53:02"}, mtu: 9000, set-name: eno2}
    eno3: {match: {macaddress: "00:00:5e:00:53:03"}, mtu: 1500, set-name: eno3}
  bonds:
    bond0:
      interfaces: [eno1, eno2]
      macaddress: "00:00:5e:00:53:01"
      mtu: 9000
      parameters:
        {mode: active-backup, down-delay: 0, up-delay: 0, gratuitious-arp: 1, lacp-rate: fast,
         mii-monitor-interval: 0, transmit-hash-policy: layer2}
  vlans:
    bond0.20: {id: 20, link: bond0, mtu: 1500, addresses: [192.0.2.11/24]}
maas-bridge:
  ethernets:
    eno1: {match: {macaddress: "00:00:5e:00:53:01"}, mtu: 1500, set-name: eno1}
  bridges:
    br0:
      interfaces: [eno1]
      addresses: [192.0.2.11/24]
      gateway4: 192.0.2.1
      macaddress: "00:00:5e:00:53:01"
      mtu: 1500
      nameservers: {addresses: [192.0.2.2], search: [maas]}
      parameters: {forward-delay: 15, stp: false}
      routes: [{to: 198.51.100.0/24, via: 192.0.2.3, metric: 0}]
cloud-init-fallback:
  ethernets:
    ens3: {dhcp4: true, dhcp6: true, match: {macaddress: "00:00:5e:00:53:01"}, set-name: ens3}
cloud-init-two-families:
  ethernets:
    eth1:
      match: {macaddress: "00:00:5e:00:53:02", driver: hv_netvsc}
      set-name: eth1
      dhcp4: true
      dhcp6: true
      dhcp4-overrides: {route-metric: 200, use-dns: false}
      dhcp6-overrides: {route-metric: 200, use-dns: false}
cloud-init-routed:
  ethernets:
    eth0:
      addresses: ["2001:db8::11/64", 192.0.2.11/32]
      gateway6: "fe80::1"
      routes:
        - {to: 198.51.100.1, scope: link}
        - {to: 203.0.113.0/24, via: 0.0.0.0}
        - {to: 0.0.0.0/0, via: 198.51.100.1, scope: global}
subiquity-netboot:
  version: 2
  ethernets:
    eno1: {critical: true, dhcp-identifier: mac, dhcp4: true, nameservers: {addresses: [192.0.2.53], search: [.]}}
  wifis: {}
subiquity-static:
  ethernets:
    eno1:
      addresses: [192.0.2.11/24]
      nameservers: {addresses: [192.0.2.53], search: []}
      routes: [{to: default, via: 192.0.2.1}]
subiquity-any-port:
  ethernets:
    zz-all-en: {match: {name: "en*"}, dhcp4: true}
dhcp:
  renderer: networkd
  ethernets:
    main: {dhcp4: true, dhcp-identifier: duid, nameservers: {addresses: [192.0.2.53]}}
    backup: {dhcp4: true, optional: true, dhcp4-overrides: {route-metric: 200}}
    inner: {dhcp4: true, dhcp4-overrides: {use-routes: false, use-dns: false}}
    six: {dhcp6: true}
  bridges:
    br0: {dhcp4: true}
dhcp-overrides:
  ethernets:
    eth0:
      renderer: networkd
      dhcp4: true
      gateway4: 192.0.2.1
      ignore-carrier: true
      dhcp4-overrides: &overrides
        {use-mtu: false, use-ntp: false, use-domains: route, use-hostname: false, send-hostname: false,
         hostname: till, use-routes: true}
    eth1: {dhcp6: true, dhcp6-overrides: *overrides, dhcp4-overrides: {route-metric: 5}}
    the-port-to-the-back-office:
      match: {driver: igb}
      dhcp4: true
      dhcp4-overrides: {use-domains: true}
      nameservers: {search: [example.com., ~example.org]}
link-local:
  ethernets:
    eth0: {link-local: [ipv4, ipv6]}
    eth1: {link-local: [], dhcp4: true}
    eth2: {accept-ra: true}
    eth3: {accept-ra: false, addresses: ["2001:db8::11/64"]}
    eth4: {link-local: [ipv6]}
  bridges:
    br0: {interfaces: [eth4]}
routes:
  ethernets:
    eth0:
      addresses: [192.0.2.11/24, "2001:db8::11/64"]
      routes:
        - {to: default, via: "2001:db8::1", metric: 50}
        - {to: 198.51.100.0/24, from: 192.0.2.11}
        - {to: 203.0.113.7, via: 203.0.113.1, on-link: true}
parameters:
  ethernets: {eth0: {}, eth1: {}, eth2: {}}
  bonds:
    bond0:
      interfaces: [eth0]
      parameters:
        {mode: 802.3ad, lacp-rate: slow, transmit-hash-policy: layer3+4, ad-select: count, min-links: 1,
         mii-monitor-interval: 1s, up-delay: 2000, down-delay: "3000"}
    bond1:
      interfaces: [eth1]
      parameters:
        {mode: active-backup, primary: eth1, primary-reselect-policy: better, fail-over-mac-policy: active,
         gratuitous-arp: 3}
    bond2: {interfaces: [eth2]}
  bridges:
    br0: {parameters: {priority: 4096, forward-delay: 4, hello-time: 1500ms, max-age: 10s, ageing-time: 60}}
    br1: {parameters: {}}
other-spelling:
  bridges:
    br0: {parameters: {aging-time: 60}}
