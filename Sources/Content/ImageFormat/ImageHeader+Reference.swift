extension ImageHeader {
    /// The version as a tag. Tags cannot contain `+`, for which Helm writes `_`.
    public var tag: String { version.replacing("+", with: "_") }

    /// The name under which the image is pushed unless another is given, such as `corbel/debian:1.0.0`.
    public var reference: String { "corbel/\(name):\(tag)" }
}
