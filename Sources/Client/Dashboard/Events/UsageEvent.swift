import WarrenAPI

struct UsageEvent: Encodable {
  let nodes: [EncodableMessage]
  let services: [EncodableMessage]

  init(_ meter: UsageMeter) {
    nodes = meter.rows(by: .node).map(EncodableMessage.init)
    services = meter.rows(by: .service).map(EncodableMessage.init)
  }
}
