import ClusterModel
import NIOConcurrencyHelpers
import Testing
import WarrenAPI
import WarrenProto

@testable import CommandKit
@testable import Deploying
@testable import Manifests

@Suite struct ApplyPlanTests {
  private func spec(_ name: String = "web", _ change: (inout ServiceSpec) -> Void = { _ in }) -> ServiceSpec {
    var spec = ServiceSpec(
      name: name, mode: .replicated(replicas: 2), task: TaskSpec(container: ContainerSpec(image: "web:1")))
    change(&spec)
    return spec
  }

  private func planText(
    to wanted: ServiceSpec, from spec: ServiceSpec?, tasks: [ClusterTask] = [], showingValues: Bool = false
  ) throws -> String {
    let old = spec.map { ClusterService(id: "s1", spec: $0) }
    let new = old.map { RolloutPlan(of: $0, to: wanted, force: false).new } ?? ClusterService(id: "s1", spec: wanted)
    return try ApplyResult(old: old?.wire, new: new.wire).planText(old: old, tasks: tasks, showingValues: showingValues)
  }

  private var tasks: [ClusterTask] {
    [1, 2].map { slot in
      var task = ClusterTask(
        id: TaskID("t\(slot)"), serviceID: "s1", serviceName: "web", slot: slot, revision: 1, spec: spec().task)
      task.nodeID = "n1"
      return task
    }
  }

  @Test func thePlanOfANewServiceOmitsDefaultSettings() throws {
    let text = try planText(
      to: spec {
        $0.task.container.env = ["A=b"]; $0.startsAfter = ["db"]
      }, from: nil
    )
    #expect(
      text
        == "web is new:\n  depends_on: db\n  deploy.replicas: 2\n  environment.A: ***\n  image: web:1\n"
    )
  }

  @Test func aPlanReplacesControlCharactersInValues() throws {
    let text = try planText(to: spec { $0.task.container.env = ["A=\u{1B}[2Jx\ny"] }, from: spec(), showingValues: true)
    #expect(text.contains("A:  [2Jx y\n") && !text.contains("\u{1B}"))
  }

  @Test func thePlanOfAChangedServiceListsItsChangesAndReplacedTasks() throws {
    let text = try planText(
      to: spec {
        $0.task.container.image = "web:2"; $0.mode = .replicated(replicas: 3)
      }, from: spec(), tasks: tasks)
    #expect(
      text.hasPrefix(
        "web changes:\n  deploy.replicas: 2 → 3\n  image: web:1 → web:2\n"
          + "  2 tasks would be replaced, 1 at a time, start-first:\n"
      )
    )
    #expect(text.hasSuffix("  1 would be added.\n"))
  }

  @Test func thePlanOfAnUnchangedServiceIsOneLine() throws {
    #expect(try planText(to: spec(), from: spec(), tasks: tasks) == "web stays as it is.\n")
  }

  @Test func aDeployReportsItsEffectOnAServiceInOneLine() throws {
    let old = ClusterService(id: "s1", spec: spec())
    var service = old
    func line(_ old: ClusterService?, isOver: Bool = false) throws -> String {
      try ApplyResult(old: old?.wire, new: service.wire).line(isOver: isOver)
    }
    #expect(try line(nil) == "✓ Service created: web")
    #expect(try line(old) == "✓ Service unchanged: web")
    service.spec.labels = ["a": "b"]
    #expect(try line(old) == "✓ Service updated: web")
    service.update(to: spec { $0.task.container.image = "web:2" }.task, at: Timestamp(seconds: 5))
    #expect(try line(old) == "Update of web has begun")
    #expect(try line(old, isOver: true) == "✓ Service updated: web")
    // A rollout that an earlier change began is waited for too.
    #expect(ApplyResult(service: service.wire, effect: .unchanged).isRolling)
  }
}

@Suite struct ProgressBoardTests {
  @Test func eachProgressPrinterKeepsItsOwnLineOnTheTerminal() {
    let written = NIOLockedValueBox("")
    let board = ProgressBoard(count: 2, terminalWidth: 80) { text in written.withLockedValue { $0 += text } }
    var printers = [0, 1].map { ProgressPrinter(on: board, at: $0) }
    printers[0].show(name: "a", done: 0, of: 1, count: "0/1 running", reason: nil)
    printers[1].show(name: "b", done: 1, of: 1, count: "1/1 running", reason: nil)
    printers[0].change("a.1: failed", matters: true)
    printers[1].change("b.1: preparing")
    for index in printers.indices { printers[index].finish() }
    // Replay the output to get what a terminal shows at the end.
    var screen = [""]
    var row = 0
    for line in written.withLockedValue({ $0 }).replacing("\r\u{1B}[K", with: "").replacing("\u{1B}[2A", with: "\u{1}")
      .split(
        separator: "\n", omittingEmptySubsequences: false)
    {
      var line = line
      if line.first == "\u{1}" {
        line.removeFirst()
        row -= 2
      }
      while screen.count <= row { screen.append("") }
      screen[row] = String(line)
      row += 1
    }
    #expect(screen.map { $0.split(separator: " ").first ?? "" } == ["a.1:", "a", "b", ""])
  }

  @Test func withoutATerminalEachChangeOfProgressPrintsOneLine() {
    let written = NIOLockedValueBox("")
    let board = ProgressBoard(count: 2, terminalWidth: nil) { text in written.withLockedValue { $0 += text } }
    var printer = ProgressPrinter(on: board, at: 1)
    printer.show(name: "b", done: 0, of: 1, count: "0/1 running", reason: nil)
    printer.show(name: "b", done: 0, of: 1, count: "0/1 running", reason: "x")
    printer.change("b.1: preparing")
    #expect(written.withLockedValue { $0 } == "b: 0/1 running\nb.1: preparing\n")
  }
}
