import CorbelAPI
import Effects
import OCI

/// An archive of container images, as `docker save` and `ctr images export` write it.
struct ContainerArchive {
    let path: String
    /// The IDs of the images by their names, both as containerd writes them.
    private(set) var images: [String: Digest] = [:]
    /// The members with the layers of each image, by the last part of its repository, such as `kube-apiserver`.
    private var layers: [String: [String]] = [:]

    /// Reads the list of the images. Throws `invalid` for another kind of file, and if no image has a name.
    init(path: String, files: any FileReader, tools: RequiredTools) async throws {
        self.path = path
        guard TarHeader(try await files.read(path, at: 0, count: TarHeader.blockSize)) != nil,
            let manifest = try await Self.member("manifest.json", of: path, tools: tools),
            let entries = (try? JSONValue(parsing: manifest))?.arrayValue
        else { throw Self.malformed(path) }
        for entry in entries {
            for tag in entry["RepoTags"]?.arrayValue ?? [] {
                guard let name = tag.stringValue.flatMap({ ImageReference($0) }),
                    let file = entry["Config"]?.stringValue,
                    let configuration = try await Self.member(file, of: path, tools: tools)
                else { throw Self.malformed(path) }
                images[name.description] = Digest(of: configuration)
                let program = name.description.split(separator: "/").last?.prefix { $0 != ":" && $0 != "@" }
                layers[String(program ?? "")] = entry["Layers"]?.stringList
            }
        }
        guard !images.isEmpty else {
            throw EffectError(.invalid, "\(path): its images have no names; save them by their tags")
        }
    }

    /// The list that `import-images` reads.
    var list: String { images.sorted { $0.key < $1.key }.map { "\($0.key) \($0.value)\n" }.joined() }

    /// Whether the archive has an image whose repository ends in `name`.
    func has(_ name: String) -> Bool { layers[name] != nil }

    /// Extracts a program from an image, and returns its path; `nil` if there is none.
    ///
    /// - Parameters:
    ///   - image: The last part of the image's repository; by default the program's name, as for Kubernetes.
    ///   - folder: The directory of the program in the image.
    func extract(
        _ program: String, from image: String? = nil, in folder: String = "usr/local/bin", into directory: String,
        tools: RequiredTools
    ) async throws -> String? {
        let file = "\(folder)/\(program)"
        let script = #"tar -xOf "$0" -- "$1" | gzip -dcf | tar -xOf - -- "$2" > "$3" && test -s "$3" && chmod 700 "$3""#
        let target = "\(directory)/\(program)"
        for layer in (layers[image ?? program] ?? []).reversed() {
            let command = Command("sh", ["-c", script, path, layer, file, target], timeout: .seconds(600))
            if try await tools.commands.run(command).isSuccess { return target }
        }
        return nil
    }

    private static func member(_ name: String, of path: String, tools: RequiredTools) async throws -> [UInt8]? {
        let words = ["--extract", "--to-stdout", "--occurrence", "--file", path, "--", name]
        let result = try await tools.commands.run(Command("tar", words, timeout: .seconds(600)))
        return result.isSuccess && !result.isTruncated ? result.output : nil
    }

    private static func malformed(_ path: String) -> EffectError {
        EffectError(.invalid, "\(path): must be the uncompressed output of `docker save` or `ctr images export`")
    }
}
