/// The absolute path of the repository's root, without a trailing slash.
public let packageDirectory = String(#filePath.dropLast("/Tests/Support/TestSupport/PackageDirectory.swift".count))
