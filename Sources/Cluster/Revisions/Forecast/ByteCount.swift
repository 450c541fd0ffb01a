/// Human-readable byte counts.
public enum ByteCount {
    /// Returns the count with three digits and a decimal unit, such as `1.73 GB`.
    public static func text(_ bytes: Int64) -> String {
        var (scale, unit) = (Int64(1), "B")
        for next in ["kB", "MB", "GB", "TB"] where bytes / scale >= 1000 { (scale, unit) = (scale * 1000, next) }
        guard scale > 1 else { return "\(bytes) B" }
        let hundredths = bytes / (scale / 100)
        let (whole, fraction) = (hundredths / 100, hundredths % 100)
        if whole >= 100 { return "\(whole) \(unit)" }
        if whole >= 10 { return "\(whole).\(fraction / 10) \(unit)" }
        return "\(whole).\(fraction < 10 ? "0" : "")\(fraction) \(unit)"
    }
}

extension ByteCount {
    /// Describes the download of an update's images.
    public static func sentence(downloading bytes: Int64) -> String {
        "The site downloads \(text(bytes)) once for all hosts: the parts of the new images that it lacks."
    }
}
