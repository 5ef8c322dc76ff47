import ClusterModel
import DockerAPI
import Foundation
import HostNetwork
import TestKit
import Testing
import WorkerTestKit

@testable import Worker

/// Needs root and curl.
@Suite(.timeLimit(.minutes(10))) final class CatalogReconcilerTests: Sendable {
  private let socket = KeptSocket(directory: "/tmp/warren-catalog-\(UUID().uuidString)")
  private let user = ClusterTask.sample { $0.options.dockerAPIPaths = ["/var/run/docker.sock", "/tmp/docker.sock"] }

  deinit { socket.remove() }

  /// Runs `body` with the reconciler of a daemon that starts with this journal.
  private func life(journal: Assignment, _ body: (CatalogReconciler) async throws -> Void) async throws {
    let routes = DockerRoutes(cluster: "c", node: "n1", version: "1")
    let catalog = CatalogReconciler(
      socket: socket, routes: routes, logDirectory: { _ in "" }, now: { .epoch }, logger: TemporaryContainerd.silence)
    await catalog.take(journal)
    let work = Task { await catalog.run() }
    defer { work.cancel() }
    try await body(catalog)
    work.cancel()
    await work.value
  }

  private func state(_ services: [String], removing removed: [String] = [], isComplete: Bool = false) -> Assignment {
    var state = Assignment()
    state.isComplete = isComplete
    state.catalog.updated = services.map {
      CatalogRecord(ClusterService(id: ServiceID($0), spec: ServiceSpec(name: $0, task: user.spec)))
    }
    state.catalog.removed = removed.map { "service/\($0)" }
    return state
  }

  private func services() async throws -> String {
    let options = ["--silent", "--max-time", "10", "--noproxy", "*", "--write-out", "%{http_code}"]
    return try await Tool.run("curl", options + ["--unix-socket", socket.path, "http://docker/services"]).output
  }

  /// The socket's inode, which is what a container's bind mount refers to. Nil without a socket.
  private var inode: Int? {
    (try? FileManager.default.attributesOfItem(atPath: socket.path))?[.systemFileNumber] as? Int
  }

  private func adopted(_ task: ClusterTask, isServing: Bool = true) -> AdoptedContainer {
    AdoptedContainer(container: TaskContainer(task: task, attempt: 0), isServing: isServing)
  }

  @Test func theDockerSocketIsMountedOnlyForTasksThatUseTheDockerAPI() async throws {
    try await life(journal: state(["shop"])) { catalog in
      #expect(try await catalog.inputs(for: .sample()).mounts.isEmpty)
      #expect(inode == nil)
      let mounts = try await catalog.inputs(for: user).mounts
      #expect(mounts.map(\.target) == ["/var/run/docker.sock", "/tmp/docker.sock"])
      #expect(mounts.allSatisfy { $0.kind == .bind && $0.source == socket.path && $0.readOnly })
    }
  }

  @Test func theDockerAPIListsAddedServicesAndDropsRemovedServices() async throws {
    try await life(journal: state(["shop"])) { catalog in
      try await catalog.inputs(for: user)
      #expect(try await services().contains(#""Name":"shop""#))
      await catalog.take(state(["blog"], removing: ["shop"]))
      let answer = try await services()
      #expect(answer.contains(#""Name":"blog""#) && !answer.contains("shop"), "\(answer)")
    }
  }

  @Test(arguments: [false, true]) func aRestartedDaemonServesTheSameDockerSocket(losesJournal: Bool) async throws {
    try await life(journal: state(["shop"])) { try await $0.inputs(for: user) }
    let mounted = try #require(inode)
    try await life(journal: state(losesJournal ? [] : ["shop"])) { catalog in
      #expect(try await catalog.restore([adopted(user)]).isEmpty)
      // An empty list would make a proxy erase its routes.
      try await eventually("it answers") { try await services().hasSuffix(losesJournal ? "503" : "200") }
      await catalog.take(state(["blog"], isComplete: true))
      try await eventually("it has the new state") { try await services().contains("blog") }
      try await catalog.inputs(for: user)
      #expect(inode == mounted)
    }
  }

  @Test func theDockerSocketSurvivesARestartOfTheDaemonAfterItsHolderWasKilled() async throws {
    let holder = { [socket] in
      (try? String(contentsOfFile: "\(socket.directory)/pid", encoding: .utf8)).flatMap { Int32($0.dropLast()) }
    }
    try await life(journal: state(["shop"])) { catalog in
      try await catalog.inputs(for: user)
      let killed = try #require(holder())
      kill(killed, SIGKILL)
      try await eventually("another process holds it", within: .seconds(60)) { holder() ?? killed != killed }
    }
    try await life(journal: state(["shop"])) { catalog in
      #expect(try await catalog.restore([adopted(user)]).isEmpty)
      try await eventually("it answers") { try await services().hasSuffix("200") }
    }
  }

  @Test(arguments: [true, false])
  func aContainerWithAStaleDockerSocketIsNotAdopted(isServing: Bool) async throws {
    var stopping = ClusterTask.sample("stopping") { $0 = user.spec.container }
    stopping.status.state = .stopping
    let running = [adopted(user, isServing: isServing), adopted(.sample("other")), adopted(stopping, isServing: false)]
    try await life(journal: state(["shop"])) { catalog in
      let broken = try await catalog.restore(running)
      #expect(broken == ["t-0"])
    }
  }

  @Test(arguments: [false, true]) func theDockerSocketIsRemovedOnceItIsUnneededOrTheNodeLeavesTheCluster(leaves: Bool)
    async throws
  {
    try await life(journal: state(["shop"])) { catalog in
      try await catalog.inputs(for: user)
      #expect(inode != nil)
      if leaves { await catalog.leave() } else { await catalog.take(state([], isComplete: true)) }
      #expect(inode == nil)
    }
  }
}
