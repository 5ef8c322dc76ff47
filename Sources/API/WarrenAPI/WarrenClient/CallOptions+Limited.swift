package import GRPCCore

extension CallOptions {
  package static func limited(to timeout: Duration?) -> CallOptions {
    var options = CallOptions.defaults
    options.timeout = timeout
    return options
  }
}
