public import ArgumentParser
public import Daemon
public import ImageBuilder
public import Simulator

extension LogFormat: ExpressibleByArgument {}

extension MediaBuilder.DiskFormat: ExpressibleByArgument {}

extension SimulationWorld: ExpressibleByArgument {}
