import ArgumentParser
import ClientKit
import CommandKit
import Deploying
import WarrenAPI
import WarrenProto

/// The options and steps that `service resume` and `service promote` share.
struct RolloutOptions: ParsableArguments {
  @Argument(help: "Name or id of the service.", completion: .serviceNames) var name: String
  @OptionGroup var waiting: WaitOptions
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  func run(_ action: Warren_V1_ChangeRolloutRequest.OneOf_Action, result: String) async throws {
    try await options.withClient { client in
      let wait = waiting.serviceWait(client, options.settings)
      var service = try await client.changeRollout(name, action, options.callOptions).service
      if let wait { service = try await wait.forRollout(of: service) }
      let head = "✓ Rollout \(waiting.detach ? result : service.rollout.progressWord): \(service.spec.name)\n"
      try format.print(service, id: service.id, text: head + service.whatNext)
    }
  }
}
