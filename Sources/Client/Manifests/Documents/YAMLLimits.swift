import CYaml

/// Limits the size that a YAML text would have with all aliases expanded. The check runs before Yams builds nodes.
///
/// Yams has no limits of its own, and follows aliases recursively when it hashes keys and frees nodes. This type
/// therefore uses the event parser of libyaml, which Yams bundles: https://pyyaml.org/wiki/LibYAML
struct YAMLLimits {
  private struct Size {
    var nodes = 1
    var bytes = 0
    /// The nesting depth, which is 0 for a scalar.
    var depth = 0
  }

  private struct Collection {
    var anchor: String?
    var isMapping: Bool
    var children = 0
    var size = Size(depth: 1)
  }

  static let maximumDepth = 64
  static let maximumNodes = 200_000
  static let maximumBytes = 16 << 20

  private var anchors: [String: Size] = [:]
  private var open: [Collection] = []
  private var total = Size(nodes: 0)

  /// Throws if the text exceeds a limit. A syntax error only ends the check: Yams stops there too, and reports it.
  static func check(_ source: DocumentSource) throws(DocumentError) {
    var text = source.text
    if let error = text.withUTF8({ firstError(in: $0, file: source.name) }) { throw error }
  }

  private static func firstError(in text: UnsafeBufferPointer<UInt8>, file: String) -> DocumentError? {
    // The parser points to itself, so its address must not change.
    let parser = UnsafeMutablePointer<yaml_parser_t>.allocate(capacity: 1)
    defer { parser.deallocate() }
    guard let start = text.baseAddress, yaml_parser_initialize(parser) == 1 else { return nil }
    defer { yaml_parser_delete(parser) }
    yaml_parser_set_encoding(parser, YAML_UTF8_ENCODING)
    yaml_parser_set_input_string(parser, start, text.count)
    var limits = YAMLLimits()
    var event = yaml_event_t()
    while yaml_parser_parse(parser, &event) == 1, event.type != YAML_STREAM_END_EVENT {
      defer { yaml_event_delete(&event) }
      guard let problem = limits.take(event) else { continue }
      var place = Place(file: file, line: event.start_mark.line + 1)
      place.column = event.start_mark.column + 1
      return DocumentError(place, problem)
    }
    return nil
  }

  /// Adds one parser event to the totals. Returns an error message if a limit is exceeded.
  private mutating func take(_ event: yaml_event_t) -> String? {
    func name(_ anchor: UnsafeMutablePointer<yaml_char_t>?) -> String? { anchor.map { String(cString: $0) } }
    switch event.type {
    case YAML_SCALAR_EVENT:
      let size = Size(bytes: event.data.scalar.length)
      defer { finish(size, as: name(event.data.scalar.anchor)) }
      return count(size)
    case YAML_ALIAS_EVENT:
      let size = name(event.data.alias.anchor).flatMap { anchors[$0] } ?? Size()
      defer { finish(size, as: nil) }
      return count(size)
    case YAML_SEQUENCE_START_EVENT, YAML_MAPPING_START_EVENT:
      let isMapping = event.type == YAML_MAPPING_START_EVENT
      let anchor = name(isMapping ? event.data.mapping_start.anchor : event.data.sequence_start.anchor)
      defer { open.append(Collection(anchor: anchor, isMapping: isMapping)) }
      return count(Size(depth: 1))
    case YAML_SEQUENCE_END_EVENT, YAML_MAPPING_END_EVENT:
      if let ended = open.popLast() { finish(ended.size, as: ended.anchor) }
      return nil
    default: return nil
    }
  }

  private mutating func count(_ size: Size) -> String? {
    total.nodes += size.nodes
    total.bytes += size.bytes
    if size.depth > 0, let parent = open.last, parent.isMapping, parent.children.isMultiple(of: 2) {
      return "a key must be a string; use for example image: nginx"
    }
    if open.count + size.depth > Self.maximumDepth {
      return "values are nested too deeply, counting aliases; at most \(Self.maximumDepth) levels are allowed"
    }
    guard total.nodes > Self.maximumNodes || total.bytes > Self.maximumBytes else { return nil }
    return
      "the file is too large, counting aliases; at most \(Self.maximumNodes) values and \(Self.maximumBytes >> 20) MiB are allowed"
  }

  private mutating func finish(_ size: Size, as anchor: String?) {
    if let anchor { anchors[anchor] = size }
    guard var parent = open.popLast() else { return }
    parent.children += 1
    parent.size = Size(
      nodes: parent.size.nodes + size.nodes, bytes: parent.size.bytes + size.bytes,
      depth: max(parent.size.depth, size.depth + 1))
    open.append(parent)
  }
}
