import ClusterModel
import Foundation
import Manifests
import OCI

/// One run of a builder.
struct BuildJob {
  let build: ImageBuild
  /// The service or image, for messages.
  let subject: String
  /// The name that the image gets in the builder, where another build's `FROM` finds it.
  let name: ImageReference
  /// The options of `docker build`, without the build arguments.
  let flags: [String]
  let arguments: BuildArguments
  /// The path of the Dockerfile; nil if it is inline, or in a remote context.
  let path: String?
  /// Nil if it cannot be read here. The builder then fetches it, or says what is wrong.
  let dockerfile: Dockerfile?

  /// - Parameters:
  ///   - flags: options that follow those of the Compose file.
  ///   - variables: build arguments that override those of the Compose file.
  init(_ build: ImageBuild, of subject: String, name: String, flags: [String], variables: [String: String]) throws {
    self.build = build
    self.subject = subject
    self.name = try ImageReference(name)
    self.flags = build.arguments + flags
    let values = build.variables.merging(variables) { $1 }
    arguments = try BuildArguments(values, inherited: ProcessInfo.processInfo.environment)
    let file = self.flags.last { $0.hasPrefix("--file=") }.map { String($0.dropFirst("--file=".count)) }
    let isLocal = FileManager.default.fileExists(atPath: build.context)
    let standard = ["Dockerfile", "Containerfile"].map { "\(build.context)/\($0)" }
    let found = file ?? standard.first(where: FileManager.default.fileExists) ?? standard[0]
    path = isLocal && build.inlineDockerfile == nil ? found : nil
    let text = build.inlineDockerfile ?? path.flatMap { try? String(contentsOfFile: $0, encoding: .utf8) }
    dockerfile = text.map { Dockerfile($0, arguments: values) }
  }

  /// For an error, as in "cannot <action>".
  var action: String { "build the image of \(subject)" }

  /// A line of the Dockerfile, for messages.
  func place(of line: Int) -> String { "\(path ?? "dockerfile_inline"):\(line)" }

  var bases: [ImageReference] { dockerfile?.bases ?? [] }
}
