import ArgumentParser
import ClusterModel
import SwiftProtobuf
import Testing

@testable import DockerCommands
@testable import WarrenCommands

struct DockerCommandLineTests {
  private func parse(_ line: String) async throws -> any ParsableCommand {
    try await WarrenMain.parse(try DockerLink(line.split(separator: " ").map(String.init)).arguments)
  }

  @Test func `The binary acts as docker or docker-compose when invoked by that name`() async throws {
    let ps = try #require(await parse("/usr/bin/docker container ls -aqf name=db") as? DockerPs)
    #expect(ps.all && ps.list.quiet && ps.list.filter == ["name=db"])
    #expect(try #require(await parse("./docker-compose -f a.yaml config") as? ComposeConfig).asDocker)
    #expect(try #require(await parse("warren compose version") as? ComposeVersion).asDocker == false)
  }

  @Test func `The options of docker run become a service spec`() async throws {
    let line = "docker run -d --name web -p80:80 -v data:/data --restart on-failure:3 --add-host a:1.2.3.4 nginx -g x"
    let spec = try #require(await parse(line) as? DockerRun).flags.spec()
    #expect(spec.name == "web" && spec.task.container.args == ["-g", "x"] && spec.task.ports.map(\.hostPort) == [80])
    #expect(spec.task.restart.condition == .onFailure && spec.task.restart.maxAttempts == 3)
    #expect(spec.task.namedVolumes.map(\.source) == ["data"] && spec.task.container.options.extraHosts == ["a=1.2.3.4"])
  }

  @Test func `Docker run accepts alternative option names such as --net and -h`() async throws {
    let line = "docker run --rm -d --name db -h inner --net back --net-alias sql --sig-proxy=false box -h"
    let run = try #require(await parse(line) as? DockerRun)
    let spec = try run.flags.spec()
    #expect(spec.task.container.hostname == "inner" && spec.task.container.args == ["-h"] && !run.sigProxy)
    #expect(spec.task.memberships == [NetworkAttachment(name: "back", aliases: ["sql"])])
    #expect(spec.isRemovedOnExit && spec.mode.replicas == 1 && spec.containerName == "db")
  }

  @Test func `The health command of docker run becomes a readiness check, not liveness`() async throws {
    let line = "docker run -d --health-cmd true --health-interval 2s --health-retries 0 --log-opt max-size=1m box"
    let task = try #require(await parse(line) as? DockerRun).flags.spec().task
    #expect(task.readiness?.interval == .seconds(2) && task.readiness?.retries == 3 && task.liveness == nil)
    #expect(task.container.options.logMaxBytes == 1 << 20)
  }

  @Test func `Docker subcommands such as container prune, container port and image tag are accepted`() async throws {
    #expect(try await parse("docker container prune -f") is DockerContainerPrune)
    #expect(try await parse("docker container port web") is DockerPort)
    #expect(try await parse("docker image tag a b") is DockerTag)
    let prune = try #require(await parse("docker system prune -af --filter until=24h") as? DockerSystemPrune)
    #expect(prune.all && prune.options.confirmation.yes && prune.options.filter == ["until=24h"])
  }

  @Test(arguments: [
    ("docker run --uts host x", "--uts"), ("docker swarm init", "swarm"), ("warren docker --tls ps", "--tls"),
  ])
  func `An unsupported docker flag or command is refused by name`(line: String, name: String) async {
    let error = await #expect(throws: WarrenError.self) { _ = try await parse(line) }
    #expect(error?.message.contains(name) == true)
  }

  @Test(arguments: [
    "commit", "save", "pause", "swarm", "service create", "node rm", "compose watch", "compose publish",
  ])
  func `A command that Warren lacks is refused with what to use instead`(command: String) async {
    let error = await #expect(throws: WarrenError.self) { _ = try await parse("docker \(command)") }
    #expect(error?.message.contains("--help") == false)
  }

  @Test func `Docker list filters combine labels with AND and names with OR`() throws {
    let rows = [("a", ["x", "y"]), ("b", ["x"]), ("c", ["x", "y"])].map { name, labels in
      ListOptions.Row(record: .init(texts: ["Name": name]), attributes: ["name": [name], "label": labels])
    }
    let list = try ListOptions.parse(["name=^a", "name=b", "label=x", "label=y"].map { "--filter=\($0)" })
    #expect(try list.select(rows, ["name", "label"]).map(\.attributes["name"]) == [["a"]])
    #expect(throws: WarrenError.self) { try list.select(rows, ["name"]) }
  }
}
