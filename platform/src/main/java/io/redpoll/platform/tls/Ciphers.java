package io.redpoll.platform.tls;

import com.google.common.base.Ascii;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/// Parses `tls-ciphers` and `tls-ciphersuites`.
///
/// Supports these parts of OpenSSL's syntax: names of suites and groups, also joined as in `ECDHE+AESGCM`; before a
/// name,
/// `-` to remove it, `!` to remove it for good, and `+` to move it to the end; `@STRENGTH`; and `@SECLEVEL` up to 2,
/// which
/// all suites meet. An unknown group is an error, so that no weak cipher is offered by mistake. Unknown suites are
/// skipped, as in OpenSSL.
final class Ciphers {
    /// Names of groups, with a pattern that the Java names of their suites match.
    private static final Map<String, Pattern> GROUPS = new HashMap<>();

    static {
        group(".*", "DEFAULT", "ALL", "HIGH");
        group(".*_AES_.*", "AES");
        group(".*_AES_128_.*", "AES128");
        group(".*_AES_256_.*", "AES256");
        group(".*_GCM_.*", "AESGCM");
        group(".*_CHACHA20_.*", "CHACHA20");
        group("TLS_ECDHE_.*", "ECDHE", "EECDH", "KECDHE", "KEECDH");
        group("TLS_RSA_.*", "KRSA");
        group(".*_RSA_.*", "RSA", "ARSA");
        group(".*_ECDSA_.*", "ECDSA", "AECDSA");
        group(".*_SHA", "SHA", "SHA1");
        group(".*_CBC_SHA256", "SHA256");
        group(".*_CBC_SHA384", "SHA384");
        // Groups whose suites are never offered, or do not exist in BoringSSL and the JDK.
        group("", "ANULL", "ENULL", "NULL", "ADH", "AECDH", "PSK", "SRP", "KRB5", "DSS", "ADSS");
        group("", "LOW", "MEDIUM", "EXP", "EXPORT", "MD5", "DH", "DHE", "EDH", "KDHE", "KEDH", "SSLV2", "SSLV3");
        group("", "RC4", "RC2", "DES", "3DES", "IDEA", "SEED", "CAMELLIA", "ARIA");
    }

    /// Suites that are never offered, because they are broken or have no authentication.
    private static final Pattern UNUSABLE = Pattern.compile(".*(PSK|anon|NULL|KRB5|DES|RC4|DSS).*");

    private static final Pattern SUITE = Pattern.compile("[A-Z0-9]++(?:-[A-Z0-9]++)++");

    private Ciphers() {}

    private static void group(String suites, String... names) {
        for (var name : names) {
            GROUPS.put(name, Pattern.compile(suites));
        }
    }

    /// The suites of TLS 1.2 and earlier to offer, in order.
    ///
    /// @param words for instance `DEFAULT:!AES128-SHA`; empty for all
    /// @param available suites by their names in Java
    /// @throws IllegalArgumentException with the word that is not valid
    static List<String> ofTls12(String words, List<String> available) {
        var chosen = ofTls12OrNone(words, available);
        if (chosen.isEmpty()) {
            throw new IllegalArgumentException(
                    "tls-ciphers: none of these is offered, but " + names(byOpenSslName(available)));
        }
        return chosen;
    }

    /// Like [#ofTls12], but empty if none of the suites is available.
    static List<String> ofTls12OrNone(String words, List<String> available) {
        var all = byOpenSslName(available);
        var chosen = new ArrayList<String>();
        var banned = new HashSet<String>();
        for (var word : (words.isBlank() ? "DEFAULT" : words).split("[:, ]+|(?=@)", -1)) {
            if (word.equals("@STRENGTH")) {
                chosen.sort(Comparator.comparing(suite -> suite.contains("_128_")));
            } else if (word.startsWith("!")) {
                banned.addAll(suites(word, word.substring(1), all));
            } else if (word.startsWith("-")) {
                chosen.removeAll(suites(word, word.substring(1), all));
            } else if (word.startsWith("+")) {
                chosen.sort(Comparator.comparing(suites(word, word.substring(1), all)::contains));
            } else if (!word.matches("|@SECLEVEL=[0-2]")) {
                suites(word, word, all).stream()
                        .filter(suite -> !chosen.contains(suite))
                        .forEachOrdered(chosen::add);
            }
        }
        chosen.removeAll(banned);
        return List.copyOf(chosen);
    }

    private static List<String> suites(String word, String operand, Map<String, String> all) {
        var name = Ascii.toUpperCase(operand);
        var suite = all.get(name);
        if (suite != null) {
            return List.of(suite);
        }
        return SUITE.matcher(name).matches() ? List.of() : members(word, name, all);
    }

    /// The suites that belong to all of the groups, whose names are joined by `+`.
    private static List<String> members(String word, String groups, Map<String, String> all) {
        var suites = new ArrayList<>(all.values());
        for (var name : groups.split("\\+", -1)) {
            var group = GROUPS.get(name);
            if (group == null) {
                throw new IllegalArgumentException(
                        "tls-ciphers: '" + word + "' is not supported; there are " + names(all));
            }
            suites.removeIf(suite -> !group.matcher(suite).matches());
        }
        return suites;
    }

    private static String names(Map<String, String> all) {
        return String.join(":", all.keySet());
    }

    private static Map<String, String> byOpenSslName(List<String> available) {
        var all = new LinkedHashMap<String, String>();
        for (var suite : available) {
            if (suite.startsWith("TLS_")
                    && suite.contains("_WITH_")
                    && !UNUSABLE.matcher(suite).matches()) {
                all.put(openSslName(suite), suite);
            }
        }
        return all;
    }

    /// Converts, for instance, `TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256` to `ECDHE-RSA-AES128-GCM-SHA256`.
    private static String openSslName(String suite) {
        return suite.replaceFirst("^TLS_(RSA_WITH_)?", "")
                .replace("_WITH_", "_")
                .replaceFirst("AES_(\\d+)", "AES$1")
                .replace("_CBC", "")
                .replace("POLY1305_SHA256", "POLY1305")
                .replace('_', '-');
    }

    /// The suites of TLS 1.3 to offer, in order.
    ///
    /// @param words for instance `TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384`; empty for all
    /// @param available suites by their names in Java, which are the same here
    /// @throws IllegalArgumentException with the unknown name
    static List<String> ofTls13(String words, List<String> available) {
        var all = available.stream()
                .filter(suite -> suite.startsWith("TLS_") && !suite.contains("_WITH_"))
                .filter(suite -> !suite.contains("SCSV"))
                .toList();
        if (words.isBlank()) {
            return all;
        }
        var chosen = new ArrayList<String>();
        for (var word : words.trim().split("[:, ]+", -1)) {
            if (!all.contains(word)) {
                throw new IllegalArgumentException(
                        "tls-ciphersuites: unknown name '" + word + "'; there are " + String.join(":", all));
            }
            chosen.add(word);
        }
        return chosen.stream().distinct().toList();
    }
}
