import APIServer
import CorbelAPI
import Synchronization

/// The browsers that may use a web service of a site. They are only in this process's memory.
final class ServiceGrants: Sendable {
    struct Grant: Sendable {
        let user: UserInfo
        let cluster: ObjectKey
        let clusterUID: String
        /// The path of the Service's proxy at the site.
        let proxyPath: String
        /// The only host name at which the grant counts.
        let hostName: String
        var expires: Timestamp
        /// Whether a browser has exchanged the code for a cookie.
        var isRedeemed = false
    }

    static let codeLifetime = Duration.seconds(60)
    static let lifetime = Duration.seconds(3600)
    private static let limitPerUser = 100

    /// By their code or cookie.
    private let grants = Mutex<[String: Grant]>([:])

    func add(_ grant: Grant, code: String, now: Timestamp) {
        grants.withLock { grants in
            grants = grants.filter { now < $0.value.expires }
            let own = grants.filter { $0.value.user.name == grant.user.name }
            if own.count >= Self.limitPerUser, let oldest = own.min(by: { $0.value.expires < $1.value.expires }) {
                grants[oldest.key] = nil
            }
            grants[code] = grant
        }
    }

    /// Replaces a code, which has been part of an address, by a cookie. Returns `false` if the code is not valid.
    func redeem(_ code: String, for cookie: String, at hostName: String, now: Timestamp) -> Bool {
        grants.withLock { grants in
            guard var grant = grants[code], !grant.isRedeemed, grant.hostName == hostName, now < grant.expires else {
                return false
            }
            (grant.isRedeemed, grant.expires) = (true, now + Self.lifetime)
            (grants[code], grants[cookie]) = (nil, grant)
            return true
        }
    }

    func grant(of cookie: String, at hostName: String, now: Timestamp) -> Grant? {
        grants.withLock { $0[cookie] }.flatMap {
            $0.isRedeemed && $0.hostName == hostName && now < $0.expires ? $0 : nil
        }
    }
}
