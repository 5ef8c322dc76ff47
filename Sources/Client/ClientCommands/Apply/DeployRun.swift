import ClientKit
import ClusterModel
import CommandKit
import Deploying
import Manifests
import Takeover
import WarrenAPI
import WarrenProto

/// The steps that `apply` and `stack deploy` share: check, build, deploy and print.
enum DeployRun {
  /// - Parameter format: nil for text.
  static func run(
    _ request: DeployRequest, waits: Bool, fromDocker: Bool = false, _ options: ClientSettings, _ format: OutputOptions?
  ) async throws {
    try request.check()
    let isText = format?.isText ?? true
    let stack = request.documents.stack
    try await options.withClient { client in
      if let stack, !request.documents.isNamed {
        try await client.claim(stack: stack, isNamed: false, isDryRun: request.isDryRun, options.callOptions)
      }
      if fromDocker, try await TakeoverRun.run(project: request, client, options, waitOptions: options) { return }
      let deployment = try await Deployment(client, options)
      try await DockerGuard.check(request, among: deployment.nodes, client, options)
      var request = request
      if request.intent.builds, !request.isDryRun {
        let builder = ImageBuilder(client: client, options: options)
        request.images = try await builder.build(request.documents.services, deployment.nodes)
      }
      func printData(of response: Warren_V1_ApplyServicesResponse) throws {
        guard let format else { return }
        if stack != nil, format.output != .table {
          try format.print(response, id: "", text: "")
        } else if !isText {
          try format.print(response.services, rows: response.services.map(ServiceRow.init))
        }
      }
      if request.isDryRun {
        let plan = try await deployment.plan(request)
        try printData(of: plan.preview)
        return try await deployment.show(plan, isText: isText, showingValues: request.showsValues)
      }
      let response = try await deployment.deploy(request)
      try printData(of: response)
      var report = DeployReport(client: client, options: options, waits: waits, isText: isText)
      try await report.finish(response, ofStack: stack)
    }
  }
}
