package import ArgumentParser
import ClusterModel
import Manifests

extension Option where Value == Duration? {
  /// It takes the next word even if that begins with a dash, so that `-1s` is an invalid value and no unknown option.
  package init(durationHelp: String) {
    let help = ArgumentHelp(durationHelp, valueName: "duration")
    self.init(wrappedValue: nil, parsing: .unconditional, help: help, transform: DurationText.parse)
  }
}
