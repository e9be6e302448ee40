package io.redpoll.node.persistence;

import io.redpoll.node.Main;
import io.redpoll.testing.RespClient;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The command that starts a node in a separate process. Tests start hundreds of nodes, so the command uses a class
/// cache (JDK 25, AOTCache), which halves the start time. The cache needs the classes to be in jars, and is created
/// once for all tests of this JVM.
public final class NodeProgram {
    /// The command line that starts a node, without any directives.
    public static final List<String> COMMAND = make();

    private NodeProgram() {}

    private static List<String> make() {
        try {
            var directory = Files.createTempDirectory("node-program-");
            var classPath = inJars(classPath(), directory);
            var cache = directory.resolve("node.aot");
            train(directory, command(classPath, "-XX:AOTCacheOutput=" + cache));
            try (var files = Files.walk(directory)) {
                // in reverse order, so that directories are deleted last
                files.forEach(file -> file.toFile().deleteOnExit());
            }
            return command(classPath, "-XX:AOTCache=" + cache);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// The class path of the tests. JUnit's console launcher uses its own class loader for it.
    private static String classPath() {
        return NodeProgram.class.getClassLoader() instanceof URLClassLoader loader
                ? Stream.of(loader.getURLs()).map(URL::getPath).collect(Collectors.joining(File.pathSeparator))
                : System.getProperty("java.class.path");
    }

    private static List<String> command(String classPath, String cache) {
        return List.of(
                ProcessHandle.current().info().command().orElseThrow(),
                "-ea:io.redpoll...",
                "-XX:+UseCompactObjectHeaders",
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-Xlog:aot=off",
                "-Xlog:cds=off",
                cache,
                "--enable-native-access=ALL-UNNAMED",
                "--sun-misc-unsafe-memory-access=allow",
                "--add-opens=java.base/java.nio=ALL-UNNAMED",
                "-Dio.netty.tryReflectionSetAccessible=true",
                "-cp",
                classPath,
                Main.class.getName(),
                "--bind",
                "127.0.0.1");
    }

    /// Runs a node briefly with typical commands of the tests. It writes the cache when it ends.
    private static void train(Path directory, List<String> command) throws IOException {
        var data = Files.createTempDirectory(directory, "trained-");
        try (var node = new NodeProcess(data, data.resolve("node.log"), command, "--appendonly", "yes");
                var peer = new RespClient(node.port)) {
            for (var line : List.of("MULTI", "RPUSH list value", "EXEC", "LRANGE list 0 -1", "SAVE", "BGREWRITEAOF")) {
                peer.ask(line);
            }
            peer.ask("SHUTDOWN NOSAVE");
            if (!node.awaitEnd(60_000)) {
                throw new IOException("the node that makes the cache does not end: " + node.log());
            }
        }
    }

    private static String inJars(String classPath, Path directory) throws IOException {
        var jars = new ArrayList<String>();
        for (var element : classPath.split(File.pathSeparator, -1)) {
            var path = Path.of(element);
            if (Files.isDirectory(path)) {
                var jar = directory.resolve(jars.size() + ".jar");
                pack(path, jar);
                jars.add(jar.toString());
            } else {
                jars.add(element);
            }
        }
        return String.join(File.pathSeparator, jars);
    }

    private static void pack(Path classes, Path jar) throws IOException {
        List<Path> files;
        try (var all = Files.walk(classes)) {
            files = all.filter(Files::isRegularFile).sorted().toList();
        }
        try (var out = new JarOutputStream(Files.newOutputStream(jar))) {
            for (var file : files) {
                out.putNextEntry(new JarEntry(classes.relativize(file).toString()));
                Files.copy(file, out);
            }
        }
    }
}
