import ClientKit
import ClusterModel
import Foundation
import Manifests
import ProgramSupport

/// A pass's request to the process that deploys one stack. That process runs under the stack's wrapper.
struct FollowJob: Codable {
  /// The images and the rehearsal with which a stack passed its checks. Its deploy uses them.
  struct Judgement: Codable {
    var images: [String: String]
    var rehearsal: String?
  }

  let target: Git.Commit
  /// The temporary directory of the pass.
  let directory: String
  /// The stacks that are judged together, because they use one changed file.
  var group: [String] = []
  /// Whether to stop before anything live changes.
  var onlyJudges = false

  var export: String { "\(directory)/export" }

  static func read(from file: String) throws -> FollowJob {
    guard let json = FileManager.default.contents(atPath: file) else {
      throw WarrenError(.conflict, "the pass of this deploy has ended; nothing was changed; the next pass takes over")
    }
    return try JSONDecoder().decode(Self.self, from: json)
  }

  func judgement(of stack: String) -> Judgement? {
    FileManager.default.contents(atPath: "\(directory)/\(stack).passed")
      .flatMap { try? JSONDecoder().decode(Judgement.self, from: $0) }
  }

  func record(_ judgement: Judgement, of stack: String) throws {
    try Self.write(JSONEncoder().encode(judgement), to: "\(directory)/\(stack).passed")
  }

  /// Runs `FollowDeploy` under the wrapper. That gets one word, the path of a script, because `sops exec-env` takes a
  /// command line, and `op run` a program with its arguments.
  /// - Parameter exposed: the paths that a container can write, or could.
  /// - Returns: whether the deploy has recorded its result. A wrapper's exit status does not prove that.
  func run(for stack: FollowSite.Stack, _ survey: StackSurvey, exposed: [String]) async throws -> Bool {
    let checkout = survey.git.checkout
    return try await LocalProgram.withTemporaryDirectory(in: directory) { place in
      try Self.write(JSONEncoder().encode(self), to: "\(place)/job")
      let script = "\(place)/deploy"
      let command = survey.options.command(for: checkout.path) + ["--only=\(stack.name)", "--job=\(place)/job"]
      let enter = "cd \(stack.source.directory.shellWord)"
      let text = "#!/bin/sh\n\(enter) && \(command.map(\.shellWord).joined(separator: " ")) && rm \(script.shellWord)\n"
      try Self.write(Data(text.utf8), to: script)
      var line = "\(enter) || exit\n\(survey.options.wrapper(of: stack.name) ?? "sh")"
      if let view = try viewForWrapper(of: stack, survey, exposed: exposed, in: place) {
        let project = view + stack.source.directory.realPath.dropFirst(checkout.path.count)
        let wrapper = survey.options.wrapper(of: stack.name)?.replacing("\(checkout.path)/", with: "\(view)/")
        line = "cd \(project.shellWord) || exit\n\(wrapper ?? "sh")"
      }
      try? await LocalProgram.run("sh", ["-c", "\(line) \(script.shellWord)"], to: "deploy stack \(stack.name)")
      return !FileManager.default.fileExists(atPath: script)
    }
  }

  /// Makes a tree of symbolic links that shows the checkout with the commit's version of the wrapper's files. An
  /// edit stays until a commit changes its file, unless a container could have made it.
  /// - Returns: nil if the checkout itself will do. Some wrappers choose their settings by the directory's path.
  private func viewForWrapper(of stack: FollowSite.Stack, _ survey: StackSurvey, exposed: [String], in place: String)
    throws -> String?
  {
    let checkout = survey.git.checkout
    let files = stack.wrapperFiles.filter { path in
      survey.tracked.contains(path) && (survey.tree.pending[path] != nil || exposed.contains(where: path.isWithin))
    }
    if files.isEmpty { return nil }
    let overlay = survey.tree.overlay(changing: files, from: export)
    func link(_ path: String, as name: String) throws {
      let isOnWay = overlay.changes(path) && !files.contains(path) || stack.source.directory.realPath.isWithin(path)
      guard isOnWay else {
        return try FileManager.default.createSymbolicLink(atPath: name, withDestinationPath: overlay.place(of: path))
      }
      try FileManager.default.createDirectory(atPath: name, withIntermediateDirectories: false)
      for entry in try overlay.names(in: path) { try link("\(path)/\(entry)", as: "\(name)/\(entry)") }
    }
    try link(checkout.path, as: "\(place)/view")
    return "\(place)/view"
  }

  private static func write(_ data: Data, to path: String) throws {
    guard FileManager.default.createFile(atPath: path, contents: data, attributes: [.posixPermissions: 0o700]) else {
      throw WarrenError(.failedPrecondition, "cannot write \(path); check its disk")
    }
  }
}
