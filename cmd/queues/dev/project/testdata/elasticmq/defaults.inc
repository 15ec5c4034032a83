slow { defaultVisibilityTimeout = 3 minutes, receiveMessageWait = 4000, delay = 1 minute }
