# Names, manifests and records of extension/images. tests/integration/ha_images.py has real clusters.
if dep_cmocka.found()
    test('pushed_images', executable('test_pushed_images', 'test_pushed_images.c', link_with: plugin_parts['extension_images'],
        dependencies: [test_dep, dep_common, dep_jansson]), suite: 'unit', timeout: 60)
endif
