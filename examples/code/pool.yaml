# Users borrow a draft, edit it and return it, so that no two of them edit the same draft at once.
version: '1.0'
variables: { site: 'http://127.0.0.1:8080' }
config: { baseUrl: '${site}', duration: 1m }
load: { model: rps, target: 20 }
code: pool.ts
scenarios:
  - name: edit
    steps:
      - { call: borrow, as: draft }
      - if: draft == null
        name: create a draft
        request: { method: POST, path: /drafts }
        extract: [{ type: jsonPath, name: draft, jsonPath: $.id, keep: false }]
      - name: edit the draft
        request: { method: PUT, path: '/drafts/${draft}', json: { text: 'Version ${iteration}' } }
    finally: # also after a failed step
      - { if: has(vars.draft), call: giveBack, with: { record: '${draft}' } }
