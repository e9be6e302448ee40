package io.redpoll.cli.terminal;

/// A task for the end of a command. It also runs if the command is interrupted, for instance by Ctrl-C, in which case
/// Java does not run `finally` blocks.
public final class Cleanup implements AutoCloseable {
    private final Thread shutdownHook = new Thread(this::runAtExit);
    private Runnable cleanupTask = () -> {};

    /// @param cleanupTask runs once, on any thread
    public Cleanup(Runnable cleanupTask) {
        this(() -> {}, cleanupTask);
    }

    /// @param preparation runs now. If the command is interrupted meanwhile, the task runs afterwards
    /// @param cleanupTask undoes the preparation; runs once, on any thread
    public Cleanup(Runnable preparation, Runnable cleanupTask) {
        synchronized (this) {
            Runtime.getRuntime().addShutdownHook(shutdownHook);
            try {
                preparation.run();
            } catch (RuntimeException failed) {
                removeHook();
                throw failed;
            }
            this.cleanupTask = cleanupTask;
        }
    }

    /// Cancels the task, because it is not needed any more.
    public synchronized void cancel() {
        cleanupTask = () -> {};
    }

    /// If another thread is running the task, this waits until it has finished.
    private synchronized void run() {
        var taskToRun = cleanupTask;
        cancel();
        taskToRun.run();
    }

    private void runAtExit() {
        try {
            run();
        } catch (OperatorException e) {
            System.err.println(e.getMessage());
        }
    }

    @Override
    public void close() {
        try {
            run();
        } finally {
            removeHook();
        }
    }

    private void removeHook() {
        try {
            Runtime.getRuntime().removeShutdownHook(shutdownHook);
        } catch (IllegalStateException alreadyExiting) {
            // The task has run.
        }
    }
}
