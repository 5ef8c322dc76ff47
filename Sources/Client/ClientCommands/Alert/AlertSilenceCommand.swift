import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import Manifests
import WarrenAPI
import WarrenProto

struct AlertSilenceCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "silence", abstract: "Send no new conditions during planned work.",
    discussion: example(
      "warren alert silence worker-2 --for 2h", "warren alert silence worker-2 --for 0s",
      note: "A condition that outlasts the silence is sent then. 'warren status' lists the silences."))

  @Argument(help: "A node, stack or service, also as node/NAME, stack/NAME or service/NAME (default: everything).")
  var target: String?
  @Option(
    name: .customLong("for"), parsing: .unconditional,
    help: ArgumentHelp("How long, at most 30d; 0s ends the silence.", valueName: "duration"),
    transform: DurationText.parse)
  var duration: Duration
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  func validate() throws {
    // Reject an empty name, which probably comes from an unset shell variable, instead of silencing every alert.
    if target?.isEmpty == true { throw ValidationError("the name is empty; leave it out to silence everything") }
  }

  func run() async throws {
    let request = Warren_V1_SilenceAlertsRequest.with {
      $0.target = target ?? ""
      $0.duration = duration.wire
    }
    let silence = try await options.call { try await $0.silenceAlerts(request, options: $1) }.silence
    let subject = ConditionSubject(wire: silence.subject)
    let text = duration == .zero ? "✓ Silence ended: \(subject)\n" : "✓ Silenced: \(StatusText.describe(silence))\n"
    try format.print(silence, id: "\(subject.kind)/\(subject.name)", text: text)
  }
}
