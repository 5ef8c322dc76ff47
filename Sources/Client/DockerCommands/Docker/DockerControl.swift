import ArgumentParser
import ClusterModel
import CommandKit
import Deploying
import Manifests
import WarrenAPI
import WarrenProto

struct DockerStop: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "stop", abstract: "Stop containers, and keep their files and logs.",
    discussion: example("warren docker stop -t 60 shop-db-1"))

  @Argument(help: "Names or ids.") var containers: [String]
  @Option(
    name: [.customShort("t"), .long, .customLong("time")],
    help: ArgumentHelp("Time until SIGKILL.", valueName: "seconds"))
  var timeout: Int32?
  @Option(name: .shortAndLong, help: "In place of the container's stop signal.", transform: SignalName.parse)
  var signal = ""

  func run() async throws {
    try await ContainerIndex.connected { index in
      let named = try containers.map(index.findEvenIfUnstarted)
      try await index.control(.stop, named, seconds: timeout, signal: signal)
      try await index.endRuns(among: named, seconds: timeout, signal: signal)
    }
    containers.forEach(Terminal.safeLine)
  }
}

struct DockerRestart: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "restart", abstract: "Restart containers.",
    discussion: example("warren docker restart shop-web-1"))

  @Argument(help: "Names or ids.") var containers: [String]
  @Option(
    name: [.customShort("t"), .long, .customLong("time")],
    help: ArgumentHelp("Time until SIGKILL.", valueName: "seconds"))
  var timeout: Int32?
  @Option(name: .shortAndLong, help: "In place of the container's stop signal.", transform: SignalName.parse)
  var signal = ""

  func run() async throws {
    try await ContainerIndex.connected { index in
      let named = try containers.map(index.findEvenIfUnstarted)
      try index.requireNoRun(among: named.filter { !index.canRunAsService($0) })
      try await index.control(.restart, named, seconds: timeout, signal: signal)
      try await index.endRuns(among: named, seconds: timeout, signal: signal)
      try await index.runAsServices(among: named)
    }
    containers.forEach(Terminal.safeLine)
  }
}

struct DockerKill: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "kill", abstract: "Send a signal to containers.",
    discussion: example("warren docker kill -s HUP shop-web-1"))

  @Argument(help: "Names or ids.") var containers: [String]
  @Option(name: .shortAndLong, help: "Name or number of the signal.") var signal = "SIGKILL"

  func run() async throws {
    try await ContainerIndex.connected { index in
      let named = try containers.map(index.find)
      if let stopped = named.first(where: \.isAtRest) {
        throw WarrenError(.failedPrecondition, "container \(stopped.name) is not running; no signal was sent")
      }
      let ends = ServiceControlCall.isKill(signal)
      if ends { try await index.control(.kill, named) }
      for task in named.map(\.task) where !ends || task.run != nil {
        try await ServiceControlCall(client: index.client, options: index.options).send(
          signal, toTask: task.id.rawValue)
      }
    }
    containers.forEach(Terminal.safeLine)
  }
}

extension ContainerIndex {
  func control(
    _ action: Warren_V1_ControlServicesRequest.Action, _ named: [ProjectContainer], seconds: Int32? = nil,
    signal: String = ""
  ) async throws {
    let services = try services(of: named)
    if services.isEmpty { return }
    try await ServiceControlCall(client: client, options: options, untilStarted: true)
      .run(action, on: services.map(\.spec.name), grace: seconds.map(StopTimeout.grace), signal: signal)
    let started = services.filter { !ServiceControl(wire: $0.control).isOnlyCreated }
    if action == .stop || action == .kill { try await removeAfterExit(started) }
  }
}
