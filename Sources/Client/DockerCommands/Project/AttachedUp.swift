import ClientKit
import ClusterModel
import CommandKit
import Deploying
import Manifests
import ServiceLifecycle
import SwiftProtobuf
import UnixSignals
import WarrenAPI
import WarrenProto

/// `up` without `--detach`: shows the logs until the containers have exited, and stops them at SIGINT or SIGTERM.
struct AttachedUp: Sendable {
  private let project: Project
  private let attaching: AttachOptions
  private let client: WarrenClient
  /// The time just before the deploy, by the managers' clock.
  private let began: Google_Protobuf_Timestamp
  private let earlierExits: [TaskID: Timestamp]

  private struct Interrupted: Error {}

  private struct Exit {
    let service: String
    let code: Int32
  }

  /// Create this before the deploy, so that earlier logs and exits can be told from new ones.
  init(_ project: Project, _ attaching: AttachOptions, _ client: WarrenClient) async throws {
    self.project = project
    self.attaching = attaching
    self.client = client
    began = try await client.leaderTime(project.options)
    earlierExits = try await project.containers(of: project.deployed([], client), client)
      .reduce(into: [:]) { $0[$1.task.id] = $1.task.status.lastExit?.at }
  }

  /// Follows the services, and returns the command's exit status.
  /// - Parameter named: the service keys on the command line.
  func run(_ services: [Warren_V1_Service], named: [String]) async throws -> Int32 {
    let shown = services.filter { isShown(project.key($0.spec.name), named: named) }
    var logs = ProjectLogs(project: project, services: shown)
    logs.request.since = began
    logs.hasPrefix = !attaching.noLogPrefix
    logs.hasTimestamps = attaching.timestamps
    // As in Compose, naming services keeps the command from waiting for their dependencies, and from stopping them.
    let own = named.isEmpty ? services : services.filter { named.map(project.serviceName).contains($0.spec.name) }
    let watched = named.isEmpty && !shown.isEmpty ? shown : own
    return try await logs.follow { _ in
      var exit: Exit?
      do {
        exit = try await Self.untilSignal { try await watch(watched, among: services) }
      } catch is Interrupted {
        try await stop(own)
        return ExitCodes.interrupted
      }
      if exit != nil { try await stop(own) }
      guard let key = attaching.exitCodeFrom, project.serviceName(key) != exit?.service else {
        return exit?.code ?? 0
      }
      let containers = try await project.containers(of: project.deployed([key], client), client)
      return containers.first?.exitCode ?? ExitCodes.failed
    }
  }

  private func isShown(_ key: String, named: [String]) -> Bool {
    if attaching.noAttach.contains(key) { return false }
    if !attaching.attach.isEmpty { return attaching.attach.contains(key) }
    return project.entry(key)?.isAttached != false
      && (named.isEmpty || named.contains(key) || attaching.attachDependencies)
  }

  /// Prints container exits. Returns the first exit that aborts `up`, or nil if all containers exit without an abort.
  private func watch(_ watched: [Warren_V1_Service], among services: [Warren_V1_Service]) async throws -> Exit? {
    let jobs = Set(services.flatMap(\.spec.startsAfterCompletion))
    var exits = earlierExits
    var status: Exit?
    var isStarting = true
    var told: Set<String> = []
    try await ProjectWatch(project: project, names: Set(watched.map(\.spec.name)), client: client).run { containers in
      for container in containers {
        let task = container.task
        guard let exit = task.status.lastExit, exit.at != exits[task.id], container.hasExitedOnce else { continue }
        exits[task.id] = exit.at
        Terminal.note("\(container.name.trimmingPrefix("\(project.name)-")) exited with code \(exit.code)")
        if let note = task.rerunNote, told.insert(note).inserted { Terminal.notes([note]) }
        let isAwaited = exit.code == 0 && jobs.contains(task.serviceName)
        if status == nil, !isAwaited, attaching.aborts(on: exit.code) {
          status = Exit(service: task.serviceName, code: exit.code)
        }
      }
      if status == nil, isStarting { isStarting = try await checkStart(of: services, told: &told) }
      return status == nil
    }
    return status
  }

  /// Returns whether any container has yet to start, and throws if one cannot start.
  /// - Parameter told: the notes that have been printed already.
  private func checkStart(of services: [Warren_V1_Service], told: inout Set<String>) async throws -> Bool {
    let request = Warren_V1_CheckDeployRequest.with {
      $0.serviceIds = services.map(\.id)
      $0.since = began
      $0.untilStarted = true
      $0.watch = Warren_V1_DeployWatch()
    }
    let verdict = try await client.call { try await $0.checkDeploy(request, options: project.options.callOptions) }
    if let failure = verdict.failures.first { throw WarrenError(.failedPrecondition, failure.text) }
    Terminal.notes(verdict.progress.flatMap(\.setbacks).map(\.text).filter { told.insert($0).inserted })
    return !verdict.waiting.isEmpty
  }

  private func stop(_ services: [Warren_V1_Service]) async throws {
    Terminal.note("Stopping; press Ctrl-C to kill")
    do {
      try await project.control(.stop, services, grace: attaching.stopping.grace, client)
    } catch let error as WarrenError where error.code == .cancelled {
      try await project.control(.kill, services, client)
    }
  }

  private static func untilSignal(_ work: @escaping @Sendable () async throws -> Exit?) async throws -> Exit? {
    let signals = await UnixSignalsSequence(trapping: .sigint, .sigterm)
    return try await withCancellation(
      when: {
        for await _ in signals { return Interrupted() }
        throw CancellationError()
      }, work)
  }
}
