import ArgumentParser
import ClusterModel
import Testing

@testable import DockerCommands
@testable import WarrenCommands

struct ComposeCommandLineTests {
  private func parse(_ line: String) async throws -> any ParsableCommand {
    try await WarrenMain.parse(line.split(separator: " ").map { $0 == "''" ? "" : String($0) })
  }

  @Test func `In compose commands, the position of -f and -p decides their meaning`() async throws {
    let logs = try #require(await parse("compose -f a.yaml -fb.yaml -p=shop logs web -ftn5 db") as? ComposeLogs)
    #expect(logs.common.file == ["a.yaml", "b.yaml"] && logs.common.projectName == "shop")
    #expect(logs.follow && logs.timestamps && logs.tail == "5" && logs.services == ["web", "db"])
    let run = try #require(await parse("compose -p up run -p 80:80 -f a.yaml web") as? ComposeRun)
    #expect(run.common.projectName == "up" && run.publish == ["80:80"] && run.common.file == ["a.yaml"])
  }

  @Test(arguments: ["psql -U app --help", "--version", "sh -c -- -f", "ls '' --rm", "help"])
  func `Compose run and exec take all words after the service as the command`(command: String) async throws {
    let words = command.split(separator: " ").map { $0 == "''" ? "" : String($0) }
    let run = try #require(await parse("compose run --entrypoint '' -e A=-b=c web \(command)") as? ComposeRun)
    #expect(run.command == words && run.entrypoint == "" && run.process.env == ["A=-b=c"] && !run.rm)
    #expect(try await (parse("compose exec -it web \(command)") as? ComposeExec)?.command == words)
  }

  @Test func `A compose flag can be set to false, and a value can begin with a hyphen`() async throws {
    let down = try #require(await parse("compose -f - down --volumes=false -t -1") as? ComposeDown)
    #expect(!down.volumes && down.stopping.timeout == -1 && down.common.file == ["-"])
    #expect(try await (parse("compose ps --orphans=false") as? ComposePs)?.orphans == false)
  }

  @Test(arguments: [
    ("compose up -dw", "does not support the flag -w"), ("compose up --watch=1", "the flag --watch;"),
    ("compose --dry-run down", "the flag --dry-run"), ("compose --parallel 1 up", "the flag --parallel"),
    ("compose -f", "-f needs a value"), ("compose down -v=no", "true or false"), ("compose pause", "compose stop"),
    ("compose -f a.yaml dwon", "mean 'warren compose down'?"), ("stack depoly", "mean 'warren stack deploy'?"),
    ("up -d", "'warren compose up' or 'warren stack up'"), ("services list", "mean 'warren service'"),
    ("node delete a", "'warren node remove'"), ("volume zzz", "of 'warren volume'; see"),
  ])
  func `An unsupported compose flag or unknown command is refused by name`(line: String, words: String) async throws {
    let error = await #expect(throws: WarrenError.self) { _ = try await parse(line) }
    #expect(try #require(error).message.contains(words))
  }
}
