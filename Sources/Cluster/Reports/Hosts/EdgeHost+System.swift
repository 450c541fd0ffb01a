public import CorbelAPI

extension EdgeHost {
    /// Returns the merge patch that sets `spec.os`.
    ///
    /// - Parameter isRetry: Whether to try again, even with an image that has failed on the host.
    public func patch(installing pack: String, version: String, validateTimeout: Duration, isRetry: Bool) -> JSONValue {
        var wanted = HostSystem()
        (wanted.pack, wanted.version) = (pack, version)
        wanted.validateTimeout = validateTimeout
        if isRetry { wanted.retries = max(self.system?.retries ?? 0, self.observedRetries) + 1 }
        return EdgeHost.mergePatch { $0.system = wanted }
    }
}
