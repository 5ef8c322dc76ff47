import ClusterModel
import CommandKit
import Foundation
import Manifests
package import WarrenAPI
package import WarrenProto

/// Runs a one-off task of a service, for `service run` and `compose run`. Its string options are still unparsed.
package struct OneOffRun {
  let service: String
  let options: ClientSettings
  /// If set, the task is based on the service in this deploy request, not on the stored service. Nothing is deployed.
  package var declared: Warren_V1_ApplyServicesRequest?
  package var command: [String] = []
  package var entrypoint: String?
  package var env: [String] = []
  package var labels: [String] = []
  package var volumes: [String] = []
  package var publish: [String] = []
  package var user = ""
  package var workdir = ""
  package var servicePorts = false
  package var detach = false
  package var removes = false
  package var passesInput = true
  /// Whether a detached command's standard input stays open, so that the command never reads end-of-file.
  package var keepsInputOpen = false
  package var tty = false

  package init(service: String, options: ClientSettings) {
    self.service = service
    self.options = options
  }

  /// - Returns: the command's exit status. With `--detach`, returns 0 as soon as the command has started.
  package func run(_ client: WarrenClient) async throws -> Int32 {
    var request = try request()
    let nodes = try await client.clusterNodes(options.callOptions)
    request.localNodeID = (try await client.dockerHostNode(options.callOptions) ?? nodes.localNode)?.rawValue ?? ""
    let answer = try await client.call { [request] in
      try await $0.startRun(request, options: options.callOptions)
    }
    try [Finding](wire: answer.findings).printAboutData()
    let watch = RunWatch(client: client, options: options, first: answer.task)
    do {
      let task = try await watch.wait(until: detach ? .running : .starting)
      printNotes(about: task, request)
      if detach, task.status.state == .running || task.status.hasLastExit && task.status.lastExit.code >= 0 {
        Terminal.line(task.id)
        return 0
      }
      let code = task.status.state == .starting ? try await attach(watch) : try task.exitStatus(seen: nil)
      if task.run.remove { await watch.end() }
      return code
    } catch {
      await watch.end()
      throw error
    }
  }

  /// - Throws: `invalidArgument` for a value that cannot be read.
  func request() throws -> Warren_V1_StartRunRequest {
    var request = Warren_V1_StartRunRequest()
    do {
      request.overrides = try overrides().wire
      request.ports = try publish.flatMap(PortText.parseRanges).map(\.wire)
    } catch let error as ValueError {
      throw WarrenError(.invalidArgument, "\(error)")
    }
    request.service = service
    request.requestID = newRequestID()
    if let declared { request.declared = declared }
    request.servicePorts = servicePorts
    request.attach = !detach
    request.tty = tty
    request.remove = removes
    return request
  }

  private func overrides() throws -> ContainerSpec {
    var container = ContainerSpec(image: "")
    container.args = command
    container.entrypoint = try entrypoint.map(ShellWords.split)
    container.options.keepsStdinOpen = keepsInputOpen
    container.user = user
    container.workingDirectory = workdir
    container.env = try ShellVariables.assignments(env).map(KeyValue.parseEnvironment)
    for label in try labels.map(KeyValue.parseLabel) { container.labels[label.key] = label.value }
    for text in volumes {
      var mount = try RunText.mount(text) { URL(fileURLWithPath: $0).standardizedFileURL.path }
      let scoped = "\(declared?.stack ?? "")_\(mount.source)"
      if declared?.volumes.contains(where: { $0.name == scoped }) == true { mount.source = scoped }
      container.mounts.append(mount)
    }
    return container
  }

  private func printNotes(about task: Warren_V1_Task, _ request: Warren_V1_StartRunRequest) {
    // Omit the note about volumes for `compose run`, whose users already expect fresh anonymous volumes.
    if declared == nil, !task.volumeNote.isEmpty {
      Terminal.safeNote("note: \(task.displayName) \(task.volumeNote)")
    }
    for warning in task.status.warnings where warning.hasPrefix(TaskStatus.keptImagePrefix) {
      Terminal.warn("\(task.displayName) \(warning)")
    }
    let isElsewhere = task.nodeID != request.localNodeID
    for mount in request.overrides.mounts where mount.kind == .bind && isElsewhere {
      Terminal.warn("\(mount.source) is that of node \(task.nodeID), where the run is")
    }
    for port in task.spec.ports where isElsewhere || !request.ports.contains(port) && !servicePorts {
      Terminal.note("note: \(PortText.format(port)) is published on node \(task.nodeID)")
    }
  }

  private func attach(_ watch: RunWatch) async throws -> Int32 {
    let attachment = RunAttachment(watch: watch, tty: tty, passesInput: passesInput)
    let code = try await attachment.run()
    // Wait until the task has ended and released its ports and volumes. If the wait fails, still return the exit code.
    guard let task = try? await withDeadline(.seconds(30), { try await watch.wait(until: .complete) }) else {
      return code
    }
    return try task.exitStatus(seen: code)
  }
}

extension Warren_V1_Task {
  /// Returns the exit status of a one-off task. If its command did not exit by itself, also prints the reason.
  /// - Parameter seen: the exit status that this client received while it was attached, if any.
  fileprivate func exitStatus(seen: Int32?) throws -> Int32 {
    let reason = status.message.isEmpty ? "it was stopped" : status.message
    let cause = ExitStatus(wire: status.lastExit).cause
    guard let seen, cause != .couldNotStart else {
      let message = "\(displayName) could not start; \(reason)"
      // Like a shell, exit with 127 for "not found" and 126 for "not executable". The patterns match runc and crun.
      guard reason.contains(/exec: "|executable file/) else { throw WarrenError(.failedPrecondition, message) }
      Terminal.safeNote("error: \(message)")
      return reason.contains(/not found|no such file/) ? 127 : 126
    }
    // After `docker stop`, the command's own status counts, as in Docker.
    if status.state == .complete || status.state == .failed && cause == .exited || isOneOff && control.stopped {
      return seen
    }
    Terminal.safeNote("error: \(displayName) did not finish; \(reason)")
    return seen == 0 ? 1 : seen
  }
}
