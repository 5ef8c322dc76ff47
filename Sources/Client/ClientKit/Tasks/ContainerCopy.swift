package import ClusterModel
import CommandKit
import FileCopy
import GRPCCore
import SwiftProtobuf
import Synchronization
package import WarrenAPI
import WarrenProto

/// Copies files between this machine and a service: a download reads its first task, and an upload writes to all tasks.
package struct ContainerCopy: Sendable {
  package var service: String
  package var choice = TaskChoice.any
  /// Whether the container's user owns the uploaded files (`-a`).
  package var archive = false
  package var followsLink = false
  let isUpload: Bool
  let remotePath: String
  /// The path on this machine, or `-` for a tar archive on standard input or output.
  let localPath: String

  package init(source: String, destination: String) throws(WarrenError) {
    let remotes = [source, destination].filter(Self.isRemote)
    guard remotes.count == 1 else {
      throw WarrenError(
        .invalidArgument,
        "exactly one of source and destination must be SERVICE:PATH; begin a local path that has a colon with ./")
    }
    isUpload = Self.isRemote(destination)
    service = String(remotes[0].prefix { $0 != ":" })
    remotePath = String(remotes[0].dropFirst(service.count + 1))
    localPath = isUpload ? source : destination
    if service.isEmpty || remotePath.isEmpty || localPath.isEmpty {
      throw WarrenError(.invalidArgument, "a service or path is empty; write for example: web:/data/app.db .")
    }
  }

  private static func isRemote(_ argument: String) -> Bool {
    !argument.hasPrefix(".") && argument.prefix { $0 != "/" }.contains(":")
  }

  package func run(client: WarrenClient, options: ClientSettings) async throws {
    if localPath == "-", (isUpload ? Terminal.Stream.input : .output).isTerminal {
      throw WarrenError(.invalidArgument, "- stands for a tar archive, which is not for a terminal; use a pipe")
    }
    let tasks = try targets(among: try await choice.tasks(of: service, client: client, options: options))
    if isUpload, let task = tasks.first(where: \.status.stopped),
      try await client.service(task.serviceID, options.callOptions).revision != task.revision
    {
      throw WarrenError(
        .failedPrecondition,
        "nothing was copied; \(task.displayName) is replaced by an update at its start; start it first")
    }
    for task in tasks {
      let remote = "\(task.displayName):\(remotePath)"
      do {
        try await (isUpload ? upload : download)(TaskID(task.id), client, options.streamOptions)
      } catch let error as WarrenError where error.code == .unavailable {
        throw WarrenError(.unavailable, "the copy of \(remote) is incomplete; \(error.message)")
      }
      if localPath == "-" { continue }
      Terminal.note("✓ Copied " + (isUpload ? "\(localPath) to \(remote)" : "\(remote) to \(localPath)"))
    }
  }

  func targets(among tasks: [Warren_V1_Task]) throws(WarrenError) -> [Warren_V1_Task] {
    func hasFiles(_ task: Warren_V1_Task) -> Bool {
      let status = task.status
      let hasExited = (status.state == .waiting || status.state.isTerminal) && status.hasLastExit
      let keepsFiles =
        task.hasRun
        ? task.isOneOff && !task.run.remove : task.spec.container.options.keepFiles && task.desiredState == .running
      return status.state == .running || status.state == .waiting && status.stopped || hasExited && keepsFiles
    }
    let advice = "see: warren service ps \(service)"
    guard let first = tasks.first(where: { $0.status.state == .running }) ?? tasks.first(where: hasFiles) else {
      throw WarrenError(
        .failedPrecondition,
        "service \(service) has no container that has kept its files; start it, or use 'warren volume import'; \(advice)"
      )
    }
    guard isUpload else { return [first] }
    if let other = tasks.first(where: { !hasFiles($0) && !$0.status.state.isTerminal }) {
      throw WarrenError(
        .failedPrecondition,
        "task \(other.displayName) is \(other.status.stateWords); nothing was copied; wait for it, or choose one task")
    }
    if localPath == "-", tasks.count(where: hasFiles) > 1 {
      throw WarrenError(
        .invalidArgument, "standard input can go to one task only, and \(service) has several; choose one; \(advice)")
    }
    return tasks.filter(hasFiles)
  }

  private func upload(to task: TaskID, _ client: WarrenClient, _ call: CallOptions) async throws {
    let name = localPath == "-" ? nil : TreeArchiver.name(of: localPath)
    let destination = CopyDestination(path: remotePath, sourceName: name, chownsToUser: archive)
    let readFailure = Mutex<WarrenError?>(nil)
    do {
      _ = try await client.stream { stub in
        try await stub.copyToTask(options: call) { writer in
          try await writer.write(.with { $0.start = destination.wire(in: task) })
          do {
            try await readLocal { piece in try await writer.write(.with { $0.chunk = .init(piece) }) }
            try await writer.write(.with { $0.end = true })
          } catch let error as WarrenError { readFailure.withLock { $0 = error } }
        }
      }
    } catch { throw readFailure.withLock { $0 } ?? error }
  }

  private func readLocal(_ write: ArchiveWriter) async throws {
    if localPath == "-" { return try await StandardInput().forward(to: write) }
    try await TreeArchiver.archive(CopySource(path: localPath, followsLink: followsLink), in: FileRoot(), to: write)
  }

  private func download(from task: TaskID, _ client: WarrenClient, _ call: CallOptions) async throws {
    let request = CopySource(path: remotePath, followsLink: followsLink).wire(in: task)
    let receive = { @Sendable in
      try await client.stream { stub in
        try await stub.copyFromTask(request, options: call) { response in
          try await writeLocal { write in
            for try await message in response.messages { try await write(Array(message.chunk)) }
          }
        }
      }
    }
    if localPath == "-" { return try await receive() }
    // Turn Ctrl-C into an error, so that the cleanup code runs and removes a partly written file.
    try await untilInterrupted(with: WarrenError(.cancelled, "the copy was interrupted; it is incomplete"), receive)
  }

  private func writeLocal(_ archive: ArchiveSource) async throws {
    if localPath == "-" { return try await BlockingExecutor.run { try await archive { try Terminal.show(bytes: $0) } } }
    let destination = CopyDestination(path: localPath, sourceName: TreeArchiver.name(of: remotePath))
    try await TreeExtractor.extract(archive, to: destination, in: FileRoot(), ownership: .caller)
  }
}
