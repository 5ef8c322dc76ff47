import ClusterModel
import CommandKit
import GRPCCore
import SwiftProtobuf
import WarrenAPI
import WarrenProto

/// Waits until a rollout has come to its end, or to where it waits to be promoted, and draws the way there.
struct RolloutWait {
  let client: WarrenClient
  let options: GlobalOptions

  /// - Returns: the service as it is then.
  /// - Throws: `failedPrecondition` when it was paused, rolled back or replaced by another, with the reason and the
  ///   last lines of the container that failed; `deadlineExceeded`, `cancelled` after Ctrl-C.
  @discardableResult
  func wait(for service: Warren_V1_Service) async throws -> Warren_V1_Service {
    let name = service.spec.name
    let stopped = "stopped waiting for \(name); rollout continues; see 'warren service history \(name)'"
    return try await untilInterrupted(with: WarrenError(.cancelled, stopped), reportsSignal: false) {
      do {
        return try await withDeadline(options.convergenceTimeout) { try await follow(service) }
      } catch is DeadlineExceeded {
        throw try await lateness(of: service)
      }
    }
  }

  private func lateness(of service: Warren_V1_Service) async throws -> WarrenError {
    let name = service.spec.name
    let reasons = try await reasons(why: try await client.service(service.id, .defaults))
    let why = reasons.isEmpty ? "new tasks run, but not for long enough yet" : reasons.prefix(3).joined(separator: ", ")
    return WarrenError(
      .deadlineExceeded,
      "\(name) did not converge within \(DurationText.format(options.convergenceTimeout)); \(why); "
        + "rollout continues; see 'warren service ps \(name)'")
  }

  private func follow(_ asked: Warren_V1_Service) async throws -> Warren_V1_Service {
    var printer = ProgressPrinter.standardError()
    defer { printer.finish() }
    var wasTold = false
    var told = Set<String>()
    while true {
      let service = try await client.service(asked.id, .defaults)
      let name = service.spec.name
      if service.control.stopped {
        printer.change(service.stoppedNote, matters: true)
        return service
      }
      let rollout = try Rollout(wire: service.rollout)
      let outcome = RolloutOutcome(of: try Rollout(wire: asked.rollout), current: rollout, service: name)
      let isUndone = outcome.isUndone
      if isUndone, !wasTold {
        wasTold = true
        printer.change("\(name): \(rollout.message); rolling back", matters: true)
        printLastLines(of: rollout, &printer)
      }
      let reasons = try await reasons(why: service)
      for reason in reasons where told.insert(reason).inserted { printer.change(reason) }
      let (done, total) = (Int(service.tally.updated), Int(service.tally.desired))
      let count = "\(done)/\(total) \(isUndone ? "rolled back" : "updated")"
      printer.show(name: name, done: done, of: total, count: count, reason: reasons.first)
      if rollout.state == .paused { printLastLines(of: rollout, &printer) }
      if let failure = outcome.failure { throw WarrenError(.failedPrecondition, failure) }
      if rollout.isOver || rollout.state == .staged || rollout.state == .promoted && reasons.isEmpty { return service }
      // No stream reports a rollout, and polling for its few seconds costs less than another watch.
      try await Task.sleep(for: .milliseconds(200))
    }
  }

  /// Why new tasks do not do what they should yet: no room, an image that takes its time, a restart, ports that do not
  /// lead to them.
  private func reasons(why service: Warren_V1_Service) async throws -> [String] {
    let tasks = try await client.allTasks(service: service.id, currentOnly: true, .defaults)
    let wanted = tasks.filter { !$0.hasRun && $0.desiredState == .running && $0.revision == service.revision }
    let held = service.waitingFor.isEmpty ? [] : ["\(service.spec.name) \(service.waitingWords)"]
    let slow = wanted.filter { !$0.status.isUp || $0.standby != $0.status.standby }.map {
      "\($0.displayName): \($0.status.words)"
    }
    let pulling = tasks.filter { $0.hasNextImage && $0.nextImage != $0.status.nextImage.request }.map {
      "\($0.displayName): runs on while its node pulls \($0.nextImage.reference)"
    }
    return held + slow + pulling
  }

  private func printLastLines(of rollout: Rollout, _ printer: inout ProgressPrinter) {
    for line in rollout.lastLines { printer.change("  \(rollout.failedTaskName) | \(line)", matters: true) }
  }
}
