import CommandKit
import NodeDaemon

extension Terminal {
  static let console = Console(write: { write($0) }, note: { note($0) })
}
