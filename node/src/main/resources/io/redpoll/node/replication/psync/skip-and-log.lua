redis.log(redis.LOG_WARNING, 'Skipped the unknown command ' .. ARGV[2] .. ' of the master: the data may differ')
