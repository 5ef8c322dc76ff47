import Foundation
import Subprocess

/// The standard input of a command on another machine: a text, and then the content of a file.
package struct ScriptInput: InputProtocol {
  var text = ""
  var file: String?

  package init(text: String = "", file: String? = nil) {
    self.text = text
    self.file = file
  }

  /// Writes the input. Failed writes are ignored: a command that exits early reports why through its status.
  func write(with writer: StandardInputWriter) async throws {
    if !text.isEmpty { _ = try? await writer.write(Array(text.utf8)) }
    guard let file else { return }
    let source = try FileHandle(forReadingFrom: URL(filePath: file))
    defer { try? source.close() }
    while let chunk = try source.read(upToCount: 1 << 20), !chunk.isEmpty {
      guard (try? await writer.write(Array(chunk))) == chunk.count else { return }
    }
  }
}
