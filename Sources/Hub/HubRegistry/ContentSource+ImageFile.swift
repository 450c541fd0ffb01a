public import ContentStore
public import OCI

extension ContentSource {
    /// Returns the digest of the file that is the only layer of an OS image, a Kubernetes image or an agent image;
    /// `nil` if the project has no image of that name and type.
    public func imageFile(_ image: ImageReference, of type: MediaType, in project: String) async throws -> Digest? {
        guard let mirror = image.mirror(in: project), let manifest = try await manifest(image.manifest, in: mirror),
            manifest.descriptor.artifactType == type
        else { return nil }
        return manifest.layers.first?.digest
    }
}
