# The page in page/ is bundled and embedded. has_ui is set in the main meson.build.
if has_ui
    ui_page = custom_target('ui_page', output: 'page_files.c', depfile: 'page_files.d',
        command: [find_program('build-page.sh'), esbuild, '@OUTPUT@', '@DEPFILE@'])
    # The generated file includes page_files.h, which is in this folder.
    plugin_list += {'api_ui': {'sources': [files('news.c', 'plugin.c', 'terminals.c', 'websocket.c'), ui_page],
        'deps': [declare_dependency(include_directories: include_directories('.')), dep_common, dep_http_wire, dep_wslay]}}
endif
