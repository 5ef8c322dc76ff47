import ArgumentParser
import CommandKit

struct ServiceCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "service", abstract: "Manage services.",
    discussion: example("warren service create web --image nginx", "warren service list"),
    subcommands: [
      ServiceCreate.self, ServiceList.self, ServiceInspect.self, ServicePs.self, ServiceScale.self, ServiceUpdate.self,
      ServiceRollback.self, ServicePause.self, ServiceResume.self, ServicePromote.self, ServiceHistory.self,
      ServiceLogs.self, ServiceExec.self, ServiceForward.self,
      ServiceRun.self, ServiceCp.self, ServiceTop.self,
      ServiceRestart.self, ServiceStop.self, ServiceStart.self, ServiceKill.self,
      ServiceDelete.self,
    ])
}
