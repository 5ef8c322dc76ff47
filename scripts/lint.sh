#!/usr/bin/env bash
# lint.sh [LINTER...]: runs these linters, or all, and fails if any finds something.
set -euo pipefail
cd "$(dirname "$0")/.."
tools=.build/lint-venv/bin
status=0

# files [PATTERN...]: prints the regular files that git tracks or would add.
files() {
  local file
  git ls-files -z --cached --others --exclude-standard -- "$@" | while IFS= read -rd '' file; do
    if [[ -f $file && ! -L $file ]]; then echo "$file"; fi
  done
}

without_exempt() { grep -vxFf scripts/lint-exempt.txt || true; }

# Prints the Python files, recognised by extension or shebang, that are not exempt.
python_files() {
  local file start
  files | while IFS= read -r file; do
    start=''
    IFS= read -rn 100 start <"$file" || true
    if [[ $file == *.py || $file == *.pyi || $start == '#!'*python* ]]; then echo "$file"; fi
  done | without_exempt
}

lint_swift() {
  local long
  scripts/swift-files.sh | xargs -0 swift format lint --strict --parallel || status=1
  scripts/folder-cycles.py || status=1
  # SwiftPM's manifest cannot be split.
  long=$(scripts/swift-files.sh | grep -zvx Package.swift | xargs -0 wc -l |
    awk '$2 != "total" && $1 > 400 { print $2 ": " $1 " lines" }')
  if [ -n "$long" ]; then
    printf 'error: files over 400 lines; split them:\n%s\n' "$long" >&2
    status=1
  fi
}

# A release runs only beside the previous one, so the checks that an earlier release added have one branch left.
lint_levels() {
  local own
  own=$(sed -n 's/.* current = "\([0-9]*\)\.\([0-9]*\)\..*/release\1\2/p' Sources/Support/ProgramSupport/WarrenVersion.swift)
  if files 'Sources/*.swift' | xargs -d '\n' grep -HnowE 'release[0-9]{2,}' | grep -v ":$own\$"; then
    echo "error: these use the feature level of an earlier release; delete each check with its other branch" >&2
    status=1
  fi
}

lint_python() {
  local file sources
  mapfile -t sources < <(python_files)
  [ ${#sources[@]} -gt 0 ] || return 0
  "$tools/ruff" check --quiet -- "${sources[@]}" || status=1
  for file in "${sources[@]}"; do
    case $file in test/* | Tests/*) continue ;; esac
    # One file at a time, because scripts in different directories may have the same module name.
    "$tools/mypy" --strict --follow-imports silent --cache-dir .build/mypy-cache --no-error-summary "$file" || status=1
  done
}

lint_c() {
  local directory includes=()
  for directory in Sources/*/*/include; do includes+=(-I "$directory"); done
  files '*.c' | without_exempt | xargs -r -d '\n' clang -fsyntax-only -Wall -Wextra -Werror "${includes[@]}" || status=1
  scripts/check-log-driver.sh || status=1
}

lint_javascript() {
  local sources
  mapfile -t sources < <(files '*.js' '*.mjs' | without_exempt)
  [ ${#sources[@]} -gt 0 ] || return 0
  scripts/dependencies.sh biome
  .build/biome/bin/biome check --error-on-warnings "${sources[@]}" && return
  echo "error: Biome found problems; '.build/biome/bin/biome check --write FILE' formats a file" >&2
  status=1
}

lint_scenarios() {
  local durations=test/e2e/durations.txt scenarios=(test/e2e/scenarios/*/*.sh)
  if ! diff <(basename -s .sh "${scenarios[@]}" | sort) <(sed -E '/^#/d; s/^(\S+) +[0-9]+$/\1/; t; s/$/?/' $durations |
    sort); then
    echo "error: $durations needs one line 'NAME SECONDS' for each scenario; add those with <, remove those with >" >&2
    status=1
  fi
  if basename -s .sh "${scenarios[@]}" | sort | uniq -d | grep . ||
    files test/e2e/scenarios | grep -vE '^test/e2e/scenarios/[^/]+/[^/]+\.sh$'; then
    echo "error: a scenario must be test/e2e/scenarios/AREA/NAME.sh, with a name that no other area has" >&2
    status=1
  fi
  files '*.sh' 'test/e2e/random-operator/*.py' | xargs -d '\n' test/e2e/lint.py || status=1
  # A scenario in an unknown suite would never run.
  if grep '^# suite:' "${scenarios[@]}" | grep -vE ':# suite: (test-all|soak)$'; then
    echo "error: a scenario's suite must be test-all or soak" >&2
    status=1
  fi
  # The patterns: a helper `not` or its call, a check that negates in a string, and a function that only negates.
  if files 'test/*.sh' ':!test/lima' | xargs -d '\n' grep -HnE \
    -e '(^ *|[{|&] |(check|require) "[^"]*" |eventually [0-9]+ )not[ (]' \
    -e "(check|require) .*(eval|sh -c) ['\"]! " -e '\(\) \{ ! [^&]*; \}$'; then
    echo "error: a negated command also passes when it crashes; use an assertion of test/e2e/lib/assertions.sh" >&2
    status=1
  fi
}

lint_docs() {
  local file line path index entry
  # cli.md is generated from help texts, whose 'tcp://:5432' lychee takes for a bad link.
  files '*.md' ':!docs/reference/cli.md' |
    "$tools/lychee" --offline --include-fragments --no-progress --quiet --files-from - || status=1
  for file in docs/*/*.md; do
    case $file in
      docs/adr/* | docs/design/README.md) continue ;;
      docs/design/*) index=docs/design/README.md entry="(${file##*/})" ;;
      docs/testing/*) index=docs/design/README.md entry="(../${file#docs/})" ;;
      *) index=mkdocs.yml entry="- ${file#docs/}" ;;
    esac
    grep -qF -- "$entry" "$index" || { echo "error: $index lacks $file" >&2 && status=1; }
  done
  # The bracket leaves out other projects' URLs.
  while IFS=: read -r file line path; do
    [ -f "docs/${path#*docs/}" ] || { echo "error: $file:$line: there is no docs/${path#*docs/}" >&2 && status=1; }
  done < <(files | xargs -d '\n' grep -IHnoE '(^|[^/[:alnum:]]|\.\./)docs/[[:alnum:]/_-]+\.md')
  LC_ALL=C.UTF-8 wc -w docs/guides/*.md | awk '{ limit = $2 == "total" ? 14000 : 1200 } $1 > limit {
    print "error: the guides are too long: " $2 " has " $1 " words of at most " limit "; move rare cases to the reference"
    failed = 1
  } END { exit failed }' >&2 || status=1
}

all=(swift levels c javascript shell python template workflows mutations scenarios docs)
scripts/dependencies.sh lint
[ $# -gt 0 ] || set -- "${all[@]}"
for linter in "$@"; do
  echo "lint: $linter"
  case $linter in
    swift) lint_swift ;;
    levels) lint_levels ;;
    c) lint_c ;;
    javascript) lint_javascript ;;
    shell) files '*.sh' .ci/run | xargs -d '\n' shellcheck || status=1 ;;
    python) lint_python ;;
    template) test/lima/check-template || status=1 ;;
    workflows) test/lima/check-workflows || status=1 ;;
    mutations) scripts/sim.sh check-mutations || status=1 ;;
    scenarios) lint_scenarios ;;
    docs) lint_docs ;;
    *)
      echo "error: there is no linter '$linter'; choose from: ${all[*]}" >&2
      exit 2
      ;;
  esac
done
exit $status
