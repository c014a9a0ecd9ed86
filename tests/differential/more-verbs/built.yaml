# Two of the services share a build, and each has its own name for the result.
x-all: &all {init: true, command: sleep 600, x-muster: {release: {watchSeconds: 0}}}
services:
  unnamed: {<<: *all, build: {context: built, args: {WORD: unnamed}}}
  first: {<<: *all, build: built, image: "${REGISTRY}/verbs-first", pull_policy: build, depends_on: [second]}
  second: {<<: *all, build: built, image: "${REGISTRY}/verbs-second", pull_policy: build}
