import ArgumentParser
import ClientKit
import WarrenProto

struct BackupSelectionOptions: ParsableArguments {
  @Argument(help: "A volume or a path (default: all).", completion: .volumeNames) var volume: String?
  @Option(help: ArgumentHelp("Only this stack.", valueName: "name")) var stack: String?
  @Option(help: ArgumentHelp("Only this destination.", valueName: "name")) var destination: String?

  func validate() throws {
    if volume != nil, stack != nil { throw ValidationError("give a volume or --stack, not both") }
  }

  var request: Warren_V1_BackupSelection {
    .with {
      $0.volume = volume ?? ""
      $0.stack = stack ?? ""
      $0.destination = destination ?? ""
    }
  }
}
