import ArgumentParser
import ClusterModel
import Testing

@testable import ClientCommands
@testable import WarrenCommands

struct LeadingOptionsTests {
  private func read(_ line: String) throws -> LeadingOptions {
    try LeadingOptions(line.split(separator: " ").map(String.init), root: WarrenCommand.self)
  }

  @Test(arguments: [
    ("--context prod service list -q", "service list --context=prod -q"),
    ("--context=node service --timeout 5s --stale list", "service list --context=node --timeout=5s --stale"),
    ("--socket /s service exec web ls --context x", "service exec --socket=/s web ls --context x"),
    ("--manager ssh://m1 compose -f a.yaml up", "compose --manager=ssh://m1 -f a.yaml up"),
    ("--context prod help service", "help service"), ("--context prod service lst", "service lst"),
    ("service list --context prod", "service list --context prod"),
    ("--context prod dashboard", "dashboard --context=prod"),
    ("--context prod dashboard enable", "dashboard enable --context=prod"),
    ("docker exec web ls -c x", "docker exec web ls -c x"),
  ])
  func `Connection options typed before the subcommand are moved after it`(typed: String, moved: String) throws {
    #expect(try read(typed).arguments.joined(separator: " ") == moved)
  }

  @Test(arguments: ["--context prod docker", "docker --context=prod", "docker -c prod", "--context a docker -c=prod"])
  func `A --context typed before a docker command is kept separate from the docker arguments`(start: String) throws {
    let leading = try read(start + " container ls")
    #expect(leading.arguments == ["docker", "container", "ls"] && leading.contextForDocker == "prod")
  }

  @Test(arguments: ["--context", "--context= status", "--context --stale status", "docker -c"])
  func `A leading option without a value is refused`(line: String) {
    let error = #expect(throws: WarrenError.self) { try read(line) }
    #expect(error?.message.contains("needs a value") == true)
  }

  @Test(arguments: ["--context prod leave", "--timeout 5 compose down", "--socket /s docker ps"])
  func `An option typed before the subcommand is refused if the subcommand cannot use it`(line: String) async throws {
    let arguments = try read(line).arguments
    await #expect(throws: (any Error).self) { _ = try await WarrenMain.parse(arguments) }
  }
}
