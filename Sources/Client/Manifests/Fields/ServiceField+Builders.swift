import ClusterModel

extension ServiceField {
  typealias Path<Value> = any WritableKeyPath<ServiceSpec, Value> & Sendable

  /// A field whose parsed value is stored by `set`.
  static func value<Value: Sendable>(
    _ name: String, _ valueName: String, _ help: String, parse: @escaping @Sendable (String) throws -> Value,
    set: @escaping @Sendable (inout ServiceSpec, Value) throws -> Void
  ) -> ServiceField {
    let parser: Parser = { text in
      let value = try parse(text)
      return { try set(&$0, value) }
    }
    return ServiceField(name, valueName, help, .value(parser))
  }

  static func value<Value: Sendable>(
    _ name: String, _ valueName: String, _ help: String, _ path: Path<Value>,
    _ parse: @escaping @Sendable (String) throws -> Value
  ) -> ServiceField {
    value(name, valueName, help, parse: parse) { $0[keyPath: path] = $1 }
  }

  /// A field that takes one of a few words.
  static func choice<Value: Sendable>(
    _ name: String, _ help: String, _ choices: KeyValuePairs<String, Value>,
    set: @escaping @Sendable (inout ServiceSpec, Value) throws -> Void
  ) -> ServiceField {
    let words = choices.map(\.key)
    let parse: @Sendable (String) throws -> Value = { text in
      if let choice = choices.first(where: { $0.key == text }) { return choice.value }
      throw ValueError("'\(text)' is not one of \(words.joined(separator: ", "))")
    }
    return value(name, name, help, parse: parse, set: set).with { $0.completion = .choices(words) }
  }

  static func flag(_ name: String, _ help: String, set: @escaping @Sendable (inout ServiceSpec, Bool) -> Void)
    -> ServiceField
  {
    ServiceField(name, name, help, .flag { isOn in { set(&$0, isOn) } })
  }

  /// A field that may be given several times.
  /// - Parameters:
  ///   - identity: returns the key that `service update` uses to find the element to replace or remove.
  ///   - parseIdentity: reads that key from the value of `--NAME-rm`.
  ///   - alias: returns a second key that `--NAME-rm` also accepts for an element.
  ///   - opposite: a list with the opposite meaning. An update that adds an element here removes it there.
  static func list<Element: Sendable>(
    _ name: String, _ valueName: String, _ help: String, _ path: Path<[Element]>,
    _ parse: @escaping @Sendable (String) throws -> Element, identityName: String? = nil,
    identity: @escaping @Sendable (Element) -> String,
    parseIdentity: @escaping @Sendable (String) throws -> String = { $0 },
    alias: @escaping @Sendable (Element) -> String? = { _ in nil }, opposite: Path<[Element]>? = nil
  ) -> ServiceField {
    let append: Parser = { text in
      let element = try parse(text)
      return { $0[keyPath: path].append(element) }
    }
    let put: Parser = { text in
      let element = try parse(text)
      let isSame: @Sendable (Element) -> Bool = { identity($0) == identity(element) }
      return { spec in
        // Keep the element's position, so that adding an existing value changes nothing and replaces no tasks.
        let position = spec[keyPath: path].firstIndex(where: isSame) ?? spec[keyPath: path].count
        spec[keyPath: path].removeAll(where: isSame)
        spec[keyPath: path].insert(element, at: position)
        if let opposite { spec[keyPath: opposite].removeAll(where: isSame) }
      }
    }
    let remove: Parser = { text in
      let wanted = try parseIdentity(text)
      let isWanted: @Sendable (Element) -> Bool = { identity($0) == wanted || alias($0) == wanted }
      return { spec in
        guard spec[keyPath: path].contains(where: isWanted) else {
          let service = spec.name
          throw FieldError { _ in "service \(service) has no \(name) \(text); see 'warren service inspect \(service)'" }
        }
        spec[keyPath: path].removeAll(where: isWanted)
      }
    }
    let operations = ListOperations(append: append, put: put, remove: remove, identityName: identityName ?? valueName)
    return ServiceField(name, valueName, help, .list(operations))
  }

  func with(_ change: (inout ServiceField) -> Void) -> ServiceField {
    var field = self
    change(&field)
    return field
  }
}
