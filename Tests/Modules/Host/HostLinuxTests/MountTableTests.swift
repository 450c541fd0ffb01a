import Testing

@testable import HostLinux

@Suite("Mount table")
struct MountTableTests {
    private static let table = MountTable(
        #"""
        proc /proc proc rw 0 0
        /dev/vda2 / ext4 ro 0 0
        /dev/vda1 /boot/efi vfat rw 0 0
        /dev/vdb1 /mnt/two\040words\134 ext4 rw 0 0

        """#)

    @Test(
        "A path is separate from the system if another file system is mounted above it",
        arguments: [
            ("/boot/efi/corbel/boot-variables", true), ("/mnt/two words\\/x", true), ("/boot/efi-old/x", false),
            ("/boot/vars", false), ("/", false),
        ])
    func isOnSeparateFileSystem(path: String, isSeparate: Bool) {
        #expect(Self.table.isOnSeparateFileSystem(path) == isSeparate)
    }
}
