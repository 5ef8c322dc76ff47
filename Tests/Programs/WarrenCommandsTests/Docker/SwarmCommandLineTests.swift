import ClientKit
import ClusterModel
import Testing

@testable import DockerCommands
@testable import WarrenCommands

struct SwarmCommandLineTests {
  private func words(_ line: String) -> [String] { line.split(separator: " ").map(String.init) }

  @Test(arguments: [
    ("service update --force --with-registry-auth --detach=false web", "service update web --force"),
    ("service update web --limit-memory 1g -u app -d", "service update web --memory=1g --user=app --detach"),
    ("service update --rollback web", "service rollback web"),
    ("service update --rollback=true web", "service rollback web"),
    ("service logs --raw --tail all --no-trunc -f web", "service logs web --no-prefix --follow"),
    ("service scale a=1 b=2", "service scale a=1 b=2"),
    ("secret create -l a=b key -", "secret create key - --quiet --label=a=b"),
    ("config remove a b", "config delete a b"),
  ])
  func `A command of Swarm becomes Warren's`(typed: String, expected: String) async throws {
    #expect(try DockerCommandLine.normalized(words("docker \(typed)"), root: WarrenCommand.self) == words(expected))
    _ = try await WarrenMain.parse(words("docker \(typed)"))
  }

  @Test(arguments: ["--publish-add 80:80", "--publish-rm 80", "--args x", "--container-label-add a=b"])
  func `An option that would mean something else is refused`(option: String) async {
    await #expect(throws: WarrenError.self) {
      _ = try await WarrenMain.parse(words("docker service update \(option) a"))
    }
  }

  @Test(arguments: [("", true), ("-d", true), ("--detach=false", false), ("-d=false", false)])
  func `A deploy returns at once unless it is told to wait`(option: String, detaches: Bool) async throws {
    let command = try await WarrenMain.parse(words("docker stack deploy \(option) -c a.yml shop"))
    #expect((command as? SwarmStackDeploy)?.detach == detaches)
  }

  @Test(arguments: [
    ("docker ps", "ssh://a"), ("docker -H ssh://b ps", "ssh://b"), ("docker -Hssh://b ps", "ssh://b"),
    ("docker --host=tcp://b:2375 ps", "tcp://b:2375"), ("docker -H unix:///run/docker.sock ps", nil),
    ("warren docker ps", "ssh://a"), ("warren docker -H ssh://b ps", "ssh://b"),
  ])
  func `The host of Docker is read`(line: String, host: String?) throws {
    let link = try DockerLink(words(line), dockerHost: "ssh://a")
    #expect(link.host == host.map { .remote($0) } ?? .local && link.arguments == ["docker", "ps"])
  }

  @Test func `Other commands, and one with a context, leave the host of Docker to the builder`() throws {
    for line in ["warren compose ps", "docker --context prod ps"] {
      #expect(try DockerLink(words(line), dockerHost: "ssh://a").host == nil)
    }
    #expect(throws: (any Error).self) { try DockerLink(words("docker -H ssh://b --context prod ps")) }
  }
}
