FROM busybox
COPY bin /bin
RUN echo app:x:1000:1000::/home/app:/bin/sh >>/etc/passwd && printf 'app:x:1000:\nstaff:x:50:app\naudio:x:29:\n' >>/etc/group
CMD ["look"]
