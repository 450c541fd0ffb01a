import CorbelAPI
import Effects

extension RandomSource {
    /// Returns five characters that make a `generateName` unique, without vowels and look-alikes, as in Kubernetes.
    func nameSuffix() -> String {
        let alphabet = Array("bcdfghjklmnpqrstvwxz2456789".utf8)
        return String(repairing: bytes(5).map { alphabet[Int($0) % alphabet.count] })
    }
}
