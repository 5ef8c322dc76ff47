import Foundation
import Subprocess

/// The standard input for a remote command: `text`, followed by the content of `file` if there is one.
package struct ScriptInput: InputProtocol {
  var text = ""
  var file: String?

  package init(text: String = "", file: String? = nil) {
    self.text = text
    self.file = file
  }

  /// Writes the input. Write errors are ignored, because the remote command's exit status says more about the failure.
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
