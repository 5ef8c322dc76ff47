import ClusterDNS
import Glibc
import HostNetwork
import NodeDaemon
import WarrenCommands

// Helper processes are dispatched first, to keep them small. A log driver never gets here: see CLogDriver/LogDriver.c.
if let code = ClusterResolver.run(CommandLine.arguments) { exit(code) }
if let code = PortRelay.run(CommandLine.arguments) { exit(code) }
if let code = await DashboardProcess.run(CommandLine.arguments) { exit(code) }
Memory.prepare()
await WarrenMain.run(CommandLine.arguments)
