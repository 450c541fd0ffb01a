import Testing

@testable import EffectsLinux

@Suite("Announcing an address")
struct ARPAnnouncerTests {
    @Test("An announcement is an ARP request and a reply for the address, both from its current hardware address")
    func announcesWithRequestAndReply() {
        let hardware = ARPAnnouncer.octets(of: "02:00:5e:10:00:ff\n")
        #expect(hardware == [0x02, 0x00, 0x5E, 0x10, 0x00, 0xFF])
        let packets = ARPAnnouncer.packets(address: [192, 0, 2, 9], hardware: hardware)
        // RFC 826: hardware, protocol, the lengths of their addresses, operation, sender, target.
        for (operation, packet) in zip([1, 2] as [UInt8], packets) {
            #expect(packet.prefix(8) == [0, 1, 0x08, 0x00, 6, 4, 0, operation])
            let announced = hardware + [192, 0, 2, 9]
            #expect(Array(packet[8..<18]) == announced && Array(packet[18...]) == announced)
        }
        #expect(packets.count == 2)
    }

    @Test("A probe for an address that is not taken yet names no sender; a packet from the address shows its holder")
    func probeFindsHolder() {
        let hardware: [UInt8] = [0x02, 0x00, 0x5E, 0x10, 0x00, 0x0F]
        let probe = ARPAnnouncer.request(for: [192, 0, 2, 9], from: [0, 0, 0, 0], hardware: hardware)
        #expect(probe == [0, 1, 0x08, 0x00, 6, 4, 0, 1] + hardware + [0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 192, 0, 2, 9])
        #expect(ARPAnnouncer.holder(of: [[192, 0, 2, 9]], in: probe) == nil)
        let reply = ARPAnnouncer.packets(address: [192, 0, 2, 9], hardware: hardware)[1]
        #expect(ARPAnnouncer.holder(of: [[192, 0, 2, 8], [192, 0, 2, 9]], in: reply) == hardware)
        #expect(ARPAnnouncer.holder(of: [[192, 0, 2, 8]], in: reply) == nil)
        #expect(ARPAnnouncer.holder(of: [[192, 0, 2, 9]], in: Array(reply.prefix(20))) == nil)
        #expect(ARPAnnouncer.text(of: hardware) == "02:00:5e:10:00:0f")
    }
}
