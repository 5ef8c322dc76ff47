# shellcheck shell=bash
# Loads the libraries of this directory. The caller sets E2E to test/e2e.
#
# A library's functions are read-only. Otherwise a scenario's function of the same name would replace one silently,
# also in the calls that other libraries make. Bash refuses such a definition with "NAME: readonly function".

used_libraries=' ' overridden_functions=' '

# use LIBRARY...: loads each one, unless it is loaded already.
use() {
  local library_name
  for library_name in "$@"; do
    [[ $used_libraries != *" $library_name "* ]] || continue
    used_libraries+="$library_name "
    # Also before, so that the library cannot replace a function of its caller.
    protect_functions
    # shellcheck source=/dev/null
    source "$E2E/lib/$library_name.sh"
    protect_functions
  done
}

# override FUNCTION...: allows the caller to redefine these. It goes before `use`, because read-only cannot be undone.
override() {
  local name
  for name in "$@"; do
    if declare -F "$name" >/dev/null; then
      echo "error: 'override $name' must come before the library that defines it is loaded" >&2
      return 1
    fi
    overridden_functions+="$name "
  done
}

protect_functions() {
  local name
  for name in $(compgen -A function); do
    [[ $overridden_functions == *" $name "* ]] || readonly -f "${name?}"
  done
}
