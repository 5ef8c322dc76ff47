services:
  a:
    image: box:1
    tmpfs: ["/run:size=1m,mode=755,exec", "/cache:ro"]
    volumes:
      - data:/data:nocopy
      - /anonymous
      - /srv/media:/media:ro,rslave
      - /var/run/docker.sock:/docker.sock
      - {type: volume, source: share, target: /share, read_only: true, volume: {subpath: team/a}}
      - {type: volume, source: old, target: /old}
      - {type: bind, source: /srv/made, target: /made, bind: {create_host_path: true, propagation: rshared}}
      - {type: bind, source: /srv/strict, target: /strict, bind: {create_host_path: false}}
      - {type: bind, source: /srv/plain, target: /plain}
      - {type: tmpfs, target: /scratch, tmpfs: {size: 64m, mode: 0o1770}}
volumes:
  data: {name: kept, labels: {backup: daily}}
  share: {driver: local, driver_opts: {type: nfs, device: ":/export", o: "addr=192.0.2.9,rw"}}
  old: {external: true}
