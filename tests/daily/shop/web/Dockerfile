FROM busybox
CMD echo "v1 $GREETING $STAGE" | tee /tmp/index.html; exec httpd -f -h /tmp
