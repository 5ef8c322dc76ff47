package import ArgumentParser

/// What an option takes one of a few words for.
package protocol Choice: ExpressibleByArgument, CaseIterable, RawRepresentable, Sendable where RawValue == String {}
