import ArgumentParser
import CommandKit

struct VolumeCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "volume", abstract: "Keep data beyond the life of containers, and move it between nodes.",
    discussion: example(
      "warren service create db --image postgres --mount pgdata:/var/lib/postgresql/data", "warren volume list",
      "warren volume move pgdata --to edge-2"),
    subcommands: [
      VolumeCreate.self, VolumeList.self, VolumeInspect.self, VolumeDelete.self, VolumeUndelete.self, VolumePrune.self,
      VolumeExport.self, VolumeImport.self, VolumeMove.self, VolumeRelease.self, VolumeAdopt.self,
      VolumeUpdate.self, VolumeFailover.self, VolumeVerify.self,
    ])
}
