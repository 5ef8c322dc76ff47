import ClusterDNS
import Containerd
import Glibc
import HostNetwork
import NodeDaemon
import WarrenCommands

// Helper processes are dispatched first: a log driver runs for each container and must stay small.
if let code = LogDriver.run(CommandLine.arguments) { exit(code) }
if let code = ClusterResolver.run(CommandLine.arguments) { exit(code) }
if let code = PortRelay.run(CommandLine.arguments) { exit(code) }
if let code = await DashboardProcess.run(CommandLine.arguments) { exit(code) }
await WarrenMain.run(CommandLine.arguments)
