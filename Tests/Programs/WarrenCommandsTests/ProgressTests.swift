import SwiftProtobuf
import Synchronization
import Testing
import WarrenAPI
import WarrenProto

@testable import ClientCommands
@testable import CommandKit
@testable import Deploying

@Suite struct ProgressTests {
  @Test func `Progress reports a service deletion as complete once the last task is removed`() {
    var deletion = DeletionProgress()
    func apply(_ kind: Warren_V1_WatchTasksResponse.Kind, _ state: Warren_V1_TaskState = .running) -> String? {
      var change = Warren_V1_WatchTasksResponse()
      change.kind = kind
      change.task.id = "a"
      change.task.serviceName = "web"
      change.task.slot = 1
      change.task.status.state = state
      return deletion.apply(change)
    }
    #expect(!deletion.isDone, "the watch has not sent the tasks yet")
    let lines = [apply(.updated), apply(.synced), apply(.updated, .stopping), apply(.updated, .stopping)]
    #expect(lines == [nil, nil, "web.1: stopping", nil])
    #expect(!deletion.isDone && deletion.countText == "1 task left" && deletion.reason == "web.1 stopping")
    _ = apply(.removed)
    #expect(deletion.isDone)
  }

  @Test func `Deploy progress shows each step, task failure and log line only once`() {
    let written = Mutex("")
    var display = VerdictDisplay(isForOneService: true) { count in
      ProgressBoard(count: count, terminalWidth: nil) { text in written.withLock { $0 += text } }
    }
    var progress = Warren_V1_DeployProgress.with {
      $0.name = "web"
      $0.total = 2
      $0.verb = "running"
      $0.steps = ["web.1: preparing"]
    }
    progress.setbacks = [
      .with {
        $0.name = "web.2"
        $0.message = "web.2: waiting"
        $0.lastLines = ["no password"]
        $0.complete = true
      }
    ]
    for _ in 1...2 { display.show(.with { $0.progress = [progress] }) }
    let lines = ["web.1: preparing", "web.2: waiting", "  web.2 | no password", "web: 0/2 running"]
    #expect(written.withLock { $0 } == lines.map { $0 + "\n" }.joined())
    #expect(display.printedLogLines == ["  web.2 | no password"])
  }

  @Test func `A retried task's status includes its previous failure`() {
    var status = Warren_V1_TaskStatus.with { ($0.state, $0.attempt, $0.message) = (.preparing, 1, "pulling a") }
    #expect(status.words == "preparing: pulling a")
    status.lastExit.reason = "no such image"
    #expect(status.words == "preparing: pulling a; before: no such image")
    status.state = .running
    #expect(status.explanation == "pulling a")
  }

  @Test func `Without a terminal, progress prints one line per change`() {
    let written = Recorder()
    var printer = ProgressPrinter(terminalWidth: nil) { written.text += $0 }
    printer.show(name: "web", done: 0, of: 2, count: "0/2 running", reason: "x")
    printer.show(name: "web", done: 0, of: 2, count: "0/2 running", reason: "y")
    printer.change("web.1: waiting")
    printer.show(name: "web", done: 2, of: 2, count: "2/2 running", reason: nil)
    printer.finish()
    #expect(written.text == "web: 0/2 running\nweb.1: waiting\nweb: 2/2 running\n")
  }

  @Test func `On a terminal, progress is one line that fits its width`() {
    let written = Recorder()
    var printer = ProgressPrinter(terminalWidth: 40) { written.text += $0 }
    printer.show(name: "web", done: 1, of: 2, count: "1/2 running", reason: String(repeating: "long ", count: 20))
    #expect(written.text.hasPrefix("\r\u{1B}[Kweb [██████████░░░░░░░░░░] 1/2 run"))
    #expect(written.text.count == 39 + 4)
    printer.finish()
    #expect(written.text.hasSuffix("\n"))
  }

  @Test func `The drain command waits for the drain deadline plus the longest stop grace period`() {
    let tasks = ([10, 1800] as [Int64]).map { seconds in
      Warren_V1_Task.with { $0.spec.container.stopGrace = .init(seconds: seconds) }
    }
    #expect(NodeDrain.patience(.seconds(3600), tasks) >= .seconds(5400))
    #expect(NodeDrain.patience(.seconds(300), []) == .seconds(600))
  }
}

private final class Recorder { var text = "" }
