include: [base.yaml]
services:
  base: {user: app}
  a:
    extends: base
    depends_on: [db]
    logging: {driver: json-file, options: {max-file: "2"}}
