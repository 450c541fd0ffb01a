import APIMachinery
public import CorbelAPI

extension AlertReceiver {
    /// What is wrong with the spec beyond its schema.
    public var validationErrors: [FieldError] {
        var errors: [FieldError] = []
        let isMail = self.channel == .email
        if self.url.hasPrefix("smtp") != isMail {
            let schemes = isMail ? "smtp:// or smtps://" : "https:// or http://"
            errors.append(
                .invalid("spec.url", .string(self.url), "must start with \(schemes) for \(self.channel.rawValue)"))
        }
        for (field, isSet) in [("spec.from", self.sender != nil), ("spec.to", !self.recipients.isEmpty)]
        where isSet != isMail {
            errors.append(isMail ? .required(field, "e-mail needs it") : .forbidden(field, "only e-mail has it"))
        }
        if self.channel == .alertmanager, self.url.hasSuffix("/api/v2/alerts") {
            errors.append(.invalid("spec.url", .string(self.url), "must not end in /api/v2/alerts, which the hub adds"))
        }
        if spec["topics"]?.arrayValue?.isEmpty == true {
            errors.append(.required("spec.topics", "name at least one, or remove the field to get all"))
        }
        if self.caBundle != nil, self.url.hasPrefix("http://") {
            errors.append(.forbidden("spec.caBundle", "a URL with http:// has no certificate to verify"))
        }
        if (try? LabelSelector(parsing: self.clusterSelector)) == nil {
            let detail = "must be a label selector, such as region=north,tier!=test"
            errors.append(.invalid("spec.clusterSelector", .string(self.clusterSelector), detail))
        }
        return errors
    }
}
