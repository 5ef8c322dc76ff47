package import ArgumentParser
import ClusterModel
import Manifests

extension Option where Value == Duration? {
  /// A duration option that always takes the next word, so that `-1s` is an invalid value, not an unknown option.
  package init(durationHelp: String) {
    let help = ArgumentHelp(durationHelp, valueName: "duration")
    self.init(wrappedValue: nil, parsing: .unconditional, help: help, transform: DurationText.parse)
  }
}
