FROM python
COPY server.py version /
CMD ["python3", "/server.py"]
