public import ArgumentParser

/// All commands, in the groups in which `corbel --help` shows them.
public enum CorbelCommands {
    public static let groups = [
        CommandGroup(
            name: "Cluster",
            subcommands: [
                Get.self, Explain.self, Check.self, Plan.self, Apply.self, Approve.self, RolloutCommands.self,
                SetProfile.self, PackCommand.self, ImportCommand.self, Delete.self, ClusterCommand.self,
                SnapshotCommand.self, FleetCommand.self,
            ]),
        CommandGroup(name: "Alert", subcommands: [AlertsCommand.self, ReceiverCommand.self]),
        CommandGroup(name: "Content", subcommands: [ImageCommand.self, BundleCommand.self, Export.self]),
        CommandGroup(
            name: "Host and site",
            subcommands: [
                Host.self, Token.self, SiteKubeconfig.self, Connect.self, ForceDetachCommand.self,
                SupportBundleCommand.self, AgentModeCommand.self,
            ]),
        CommandGroup(name: "Tenant", subcommands: [TenantCommand.self, ProjectCommand.self]),
        CommandGroup(
            name: "User",
            subcommands: [
                Login.self, UserCommand.self, TeamCommand.self, RoleCommand.self, APIKeyCommand.self,
                SessionCommand.self, IdentityProviderCommand.self,
            ]),
        CommandGroup(
            name: "Hub",
            subcommands: [
                Serve.self, ConsoleAddress.self, BackupCommand.self, Restore.self, Migrate.self, AuditCommand.self,
                RegistryCommand.self, SystemCommand.self, CertificateCommand.self,
            ]),
        CommandGroup(name: "Other", subcommands: [SimCommand.self, Version.self, Rehearse.self, ContentWorker.self]),
    ]
}
