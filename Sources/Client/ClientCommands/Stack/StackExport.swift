import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import Foundation
import WarrenAPI
import WarrenProto

struct StackExport: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "export", abstract: "Write out the files that a stack was last deployed from.",
    discussion: example(
      "warren stack export shop ./shop",
      note: "These are its Compose files, .env, env files, secrets and configs, so they may hold passwords."))

  /// The subdirectory of the export for files that were originally outside the project's directory.
  private static let outside = "outside"

  @Argument(help: "Name of the stack.") var name: String
  @Argument(help: "A directory that is empty or does not exist.", completion: .directory) var directory: String
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  func validate() throws {
    if directory.isEmpty { throw ValidationError("the directory has no name") }
  }

  func run() async throws {
    var answer = try await options.call { try await $0.getStackFiles(.with { $0.name = name }, options: $1) }
    let files = answer.files.files
    try write(files)
    let arguments = Self.arguments(for: answer.files)
    let text =
      (["✓ Stack exported: \(name), to \(directory)"] + files.map { "  \(Self.place(of: $0.path))" }
      + ["To deploy it from there: warren stack deploy \(arguments) \(name)"])
      .map { TextTable.singleLine($0) + "\n" }.joined()
    for index in files.indices { answer.files.files[index].data = Data() }
    try format.print(answer, id: name, text: text)
    Terminal.warnings(warnings(about: answer))
  }

  private func warnings(about answer: Warren_V1_GetStackFilesResponse) -> [String] {
    var texts = answer.files.omitted.map { "\($0) was not kept, because the files exceed 128 KiB" }
    texts += answer.files.files.map(\.path).filter { $0.hasPrefix("/") }.map {
      "\($0) was outside the project's directory; move \(Self.place(of: $0)) to where the Compose file expects it"
    }
    if answer.deploy != answer.currentDeploy {
      texts.append("the stack has changed since these files were deployed; see: warren stack history \(name)")
    }
    return texts
  }

  /// Returns the `stack deploy` arguments that redeploy these files. File names are untrusted, so they are quoted.
  private static func arguments(for files: Warren_V1_ProjectFiles) -> String {
    let words =
      files.composeFiles.flatMap { ["-c", place(of: $0)] } + files.envFiles.flatMap { ["--env-file", place(of: $0)] }
      + files.profiles.flatMap { ["--profile", $0] }
    return words.map(\.shellWord).joined(separator: " ")
  }

  private static func place(of path: String) -> String { path.hasPrefix("/") ? outside + path : path }

  private func write(_ files: [Warren_V1_ProjectFiles.File]) throws {
    let manager = FileManager.default
    // The file names come from the cluster and are untrusted. Refuse any that would escape the output directory.
    if let file = files.first(where: { !"/\(Self.place(of: $0.path))".isCleanAbsolutePath }) {
      throw WarrenError(
        .dataLoss, "the stack has a file named \(file.path.quoted); nothing was written; deploy it again")
    }
    if manager.fileExists(atPath: directory), (try? manager.contentsOfDirectory(atPath: directory))?.isEmpty != true {
      throw WarrenError(.alreadyExists, "\(directory) is not an empty directory; nothing was written; name another")
    }
    do {
      try manager.createDirectory(atPath: directory, withIntermediateDirectories: true)
      try manager.setAttributes([.posixPermissions: 0o700], ofItemAtPath: directory)
      for file in files {
        let url = URL(filePath: "\(directory)/\(Self.place(of: file.path))")
        try manager.createDirectory(at: url.deletingLastPathComponent(), withIntermediateDirectories: true)
        try file.data.write(to: url, options: .withoutOverwriting)
        try manager.setAttributes([.posixPermissions: file.mode & 0o755], ofItemAtPath: url.path)
      }
    } catch {
      throw WarrenError(
        .failedPrecondition, "cannot write to \(directory); \(error.localizedDescription); name another directory")
    }
  }
}
