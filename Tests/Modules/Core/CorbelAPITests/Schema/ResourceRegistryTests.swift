import CorbelAPI
import Testing

@Suite("Resource registry")
struct ResourceRegistryTests {
    @Test(
        "A definition is found by its kind and by its resource",
        arguments: ResourceRegistry.site.definitions.map(\.groupKind))
    func findsDefinitionByKindAndResource(kind: GroupKind) throws {
        let definition = try #require(ResourceRegistry.site[kind])
        #expect(definition.groupKind == kind)
        #expect(ResourceRegistry.site[definition.groupResource] == definition)
        #expect(ResourceRegistry.site.definitions(of: definition.groupVersion).contains(definition))
    }

    @Test("Lookups require the exact group, version and name")
    func lookupsRequireExactMatch() {
        #expect(ResourceRegistry.site[GroupKind("", "EdgeCluster")] == nil)
        #expect(ResourceRegistry.site[GroupKind("corbel.dev", "edgecluster")] == nil)
        #expect(ResourceRegistry.site[GroupResource("corbel.dev", "edgecluster")] == nil)
        #expect(ResourceRegistry.site.definitions(of: GroupVersion("corbel.dev", "v1")).isEmpty)
    }

    @Test("Group versions are listed once, with the core group first")
    func groupVersions() {
        let versions = ResourceRegistry.site.groupVersions
        #expect(versions.first == GroupVersion("", "v1"))
        #expect(versions == versions.sorted() && Set(versions).count == versions.count)
        #expect(
            versions.flatMap { ResourceRegistry.site.definitions(of: $0) }.count
                == ResourceRegistry.site.definitions.count)
    }

    @Test("The hub has no workloads, and additional kinds for accounts and for clients")
    func hubRegistryHasNoWorkloads() {
        let site = Set(ResourceRegistry.site.definitions.map(\.groupKind))
        let hub = Set(ResourceRegistry.hub.definitions.map(\.groupKind))
        let accounts = ["APIKey", "IdentityProvider", "Session", "Team", "Tenant", "User"]
        let own = [
            "AlertLog", "AlertReceiver", "ClusterRestore", "ClusterTemplate", "FleetRollout", "ImageQuarantine",
            "ScanReport", "SpecRevision", "Timeline", "UsageHistory",
        ]
        #expect(
            Set(hub.subtracting(site).map(\.kind))
                == Set(accounts + own + ["Event", "MachinePool", "Service"]))
        let workloads = ["Pod", "Deployment", "DaemonSet", "PodDisruptionBudget"]
        #expect(site.subtracting(hub).map(\.kind).sorted() == workloads.sorted() + ["VolumeBackup", "VolumeRestore"])
        #expect(ResourceRegistry.hub[Node.groupKind]?.isReadOnly == true)
    }

    @Test("Short names, singulars and plurals are unique")
    func resourceNamesAreUnique() {
        let words = ResourceRegistry.site.definitions.flatMap { [$0.singular, $0.plural] + $0.shortNames }
        let repeated = Dictionary(grouping: words) { $0 }.filter { $0.value.count > 1 }.keys.sorted()
        #expect(repeated.isEmpty)
    }

    @Test(
        "Names are valid in Kubernetes", arguments: ResourceRegistry.site.definitions.map(\.groupKind))
    func namesAreValidInKubernetes(kind: GroupKind) throws {
        let definition = try #require(ResourceRegistry.site[kind])
        #expect(definition.kind.wholeMatch(of: /[A-Z][A-Za-z0-9]*/) != nil)
        for word in [definition.plural, definition.singular] + definition.shortNames {
            #expect(word.wholeMatch(of: /[a-z][a-z0-9]*/) != nil, "\(word)")
        }
        #expect(definition.listKind == definition.kind + "List")
        #expect(definition.isNamespaced == (definition.scope == .namespaced))
    }
}
