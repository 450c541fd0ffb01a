/// A range of bytes of fixed length that is written in place: a partition, or a preallocated file.
public protocol BlockDevice: Sendable {
    /// The length in bytes; on a disk, whole sectors of 512 bytes.
    var byteCount: Int64 { get }

    /// Returns `count` bytes from `offset` on. Throws `invalid` if they would lie outside the device, and `ioError` if
    /// the medium cannot return them. After a power cut, some disks cannot read the sector that was being written
    /// until it is written again.
    func read(at offset: Int64, count: Int) async throws -> [UInt8]

    /// Overwrites the bytes from `offset` on; they are durable when the call returns. Throws `invalid` if they would
    /// lie outside the device, and `permission` if it was opened for reading.
    ///
    /// A crash leaves each sector old or new, in any combination.
    func write(_ bytes: [UInt8], at offset: Int64) async throws

    /// Drops the system's cache of the device, so that subsequent reads come from the medium.
    func dropCache() async throws

    /// Closes the device, which must not be used afterwards.
    func close() async
}

/// The access that a device is opened for.
public enum DeviceAccess: Sendable, Hashable {
    case reading
    /// Reading and writing, exclusively.
    case writing
}

/// The disks of a machine.
public protocol DeviceStore: Sendable {
    /// Opens a device by its path, following symbolic links such as those in `/dev/disk`.
    ///
    /// Throws `notFound` if it does not exist, and `busy` if it is to be written but is in use, for example mounted.
    func open(_ path: String, for access: DeviceAccess) async throws -> any BlockDevice
}
