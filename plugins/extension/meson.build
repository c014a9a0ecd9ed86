# One folder for each extension, in alphabetical order.
