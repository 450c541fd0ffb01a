public import ArgumentParser
public import Audit
public import Daemon
public import ImageBuilder
public import Simulator

extension AuditEntry.Outcome: ExpressibleByArgument {}

extension LogFormat: ExpressibleByArgument {}

extension MediaBuilder.DiskFormat: ExpressibleByArgument {}

extension SimulationWorld: ExpressibleByArgument {}
