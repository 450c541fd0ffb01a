import CorbelAPI
import Profiles
import Revisions
import Testing

@Suite("FIPS mode")
struct FIPSTests {
    private func problems(_ values: String, unmarked: LayerType? = nil) -> [String] {
        var stack = StackFixture()
        stack.kubernetesPack = ""
        stack.kubernetesValues = values
        var input = stack.input
        input.cluster.isFIPS = true
        for index in input.packs.indices where input.packs[index].layer != unmarked { input.packs[index].isFIPS = true }
        guard case .invalid(let problems) = ProfileResolver().resolve(input) else { return [] }
        return problems.map { $0.path ?? $0.field }
    }

    @Test("Only marked packs, a named metrics-server and approved cipher suites are accepted")
    func refusesOthers() {
        let off = "metricsServer: {enabled: false}"
        #expect(problems(off).isEmpty)
        #expect(problems(off, unmarked: .os) == ["spec.layers[0].pack"])
        #expect(problems("{}") == ["metricsServer.image"])
        for (cipher, count) in [("AES_256_GCM_SHA384", 0), ("CHACHA20_POLY1305", 1), ("AES_128_CBC_SHA", 1)] {
            let kubelet = "kubeletConfiguration: {tlsCipherSuites: [TLS_ECDHE_RSA_WITH_\(cipher)] }"
            #expect(problems("{\(off), cluster: {config: {\(kubelet) } } }").count == count)
        }
    }
}
