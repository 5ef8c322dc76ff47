package import ArgumentParser
import CommandKit

package struct ComposeGroup: AsyncParsableCommand {
  package static let configuration = CommandConfiguration(
    commandName: "compose", abstract: "Run a Compose project with the commands of Docker Compose.",
    discussion: example(
      "warren compose up -d", "warren compose -f production.yaml -p shop logs -f web",
      note: "A project is a stack. -f, -p, --profile, --env-file and --project-directory may precede the subcommand."),
    subcommands: [
      ComposeUp.self, ComposeDown.self, ComposePs.self, ComposeLogs.self, ComposeExec.self, ComposeRun.self,
      ComposeRestart.self, ComposeStop.self, ComposeStart.self, ComposeKill.self, ComposePull.self, ComposeBuild.self,
      ComposeCp.self, ComposeTop.self, ComposePortCommand.self, ComposeImages.self, ComposeConfig.self, ComposeLs.self,
      ComposeCreate.self, ComposeRm.self, ComposeScale.self, ComposeWait.self, ComposeStats.self, ComposeVolumes.self,
      ComposeVersion.self,
    ])

  package init() {}
}
