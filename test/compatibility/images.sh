# shellcheck shell=bash disable=SC2154 # record.sh and run.sh set release, and site.sh sets proxy_image
# The images of the first cluster, the site and the restored cluster.
#
# From 0.6.0 on, a revision pins the digest of a loaded image. A digest must not depend on this machine's busybox or
# Traefik, and those are too large for the fixtures. So fixtures/images has the images with an empty file in place of
# the program, and the program is copied into the layer once containerd has unpacked it.

pinned_images=$MACHINE/pinned-images
pins_images() { is_at_least 0.6.0; }

# The pinned images are for amd64.
can_run_images() { [ "$(uname -m)" = x86_64 ] || ! pins_images; }

make_pinned_images() {
  mkdir "$pinned_images" && install -D /dev/null "$MACHINE/proxy/traefik" &&
    BUSYBOX=/dev/null "$ROOT/scripts/web-image.sh" "$pinned_images/web.tar" &&
    "$ROOT/scripts/oci-image.sh" "$MACHINE/proxy" "$pinned_images/proxy.tar" "$proxy_image" \
      '{"Entrypoint":["/traefik"]}'
}

# unpacked_file HOST PATH: prints where the host's containerd has that file of an image.
unpacked_file() {
  compgen -G "$(data_directory "$1")/../containerd/io.containerd.snapshotter.v1.overlayfs/snapshots/*/fs/$2"
}

# install_programs HOST: for the images that have no programs, and mount /srv/bin.
install_programs() {
  local directory applet
  directory=$(srv_directory "$1")/bin
  install -D "$(command -v busybox)" "$directory/busybox"
  for applet in sh cat sleep; do ln -s busybox "$directory/$applet"; done
}

# import_web_image HOST
import_web_image() {
  local file
  if pins_images; then
    c "$1" images import "$pinned_images/web.tar" && file=$(unpacked_file "$1" bin/busybox) &&
      install "$(command -v busybox)" "$file"
  else
    c "$1" images import "$MACHINE/web.tar"
  fi
}

# import_proxy_image HOST: conda-forge's Traefik needs the dynamic loader.
import_proxy_image() {
  local archive traefik file
  if pins_images; then
    c "$1" images import "$pinned_images/proxy.tar" && traefik=$(program traefik3) &&
      file=$(unpacked_file "$1" traefik) && install "$traefik" "$file" &&
      ldd /bin/sh | grep -o '/[^ ]*' | xargs cp --parents -t "${file%/*}"
  else
    archive=$(traefik_image) && c "$1" images import "$archive" &&
      c "$1" images tag "$(c "$1" images list -q | grep traefik)" "$proxy_image"
  fi
}

# wiki_image DIRECTORY: the name that the takeover gave Docker's image, by the views in that directory.
wiki_image() { jq -er .wiki_app.spec.task.container.image "$1/services.json"; }
export_wiki_image() { c h2 images export "$pinned_images/wiki.tar" "$(wiki_image "$1")"; }

# Before 0.6.0, web:demo stands in for the image that came from Docker.
import_wiki_image() {
  if pins_images; then
    install_programs h2 && c h2 images import "$pinned_images/wiki.tar"
  else
    c h2 images tag docker.io/library/web:demo "$(wiki_image "$release/expected")"
  fi
}
