def run(p):
    p.image("probe-entrypoint", 'ENV OF_IMAGE=1\nUSER app\nWORKDIR /tmp\nSTOPSIGNAL SIGINT\nENTRYPOINT ["look", "entry"]\nCMD ["usual"]')
    p.up()
    p.wait_ready()
