import ClientKit
import ClusterModel
import Foundation
import Manifests
import WarrenProto

extension SourceFiles {
  /// The project's source files, to be stored with the deploy. Files beyond the size limit are dropped. Compose files
  /// and env files are read first, so they are the last to be dropped.
  var wire: Warren_V1_ProjectFiles {
    var message = Warren_V1_ProjectFiles()
    message.composeFiles = composeFiles.prefix(32).map(name)
    message.envFiles = environmentFiles.prefix(32).map(name)
    message.machine = ThisMachine.hostname
    message.directory = directory
    message.profiles = Array(profiles.prefix(32))
    var room = ClusterStack.mostFileBytes
    for (path, data) in files {
      let size = data.count + path.utf8.count + 16
      guard size <= room else {
        if message.omitted.count < 20 { message.omitted.append(name(of: path).clipped(toBytes: 512)) }
        continue
      }
      room -= size
      var status = stat()
      message.files.append(
        .with {
          $0.path = name(of: path)
          $0.data = Data(data)
          $0.mode = stat(path, &status) == 0 ? status.st_mode & 0o755 : 0o600
        })
    }
    return message
  }

  private func name(of path: String) -> String {
    path.isWithin(directory) ? String(path.dropFirst(directory.count).drop { $0 == "/" }) : path
  }
}
