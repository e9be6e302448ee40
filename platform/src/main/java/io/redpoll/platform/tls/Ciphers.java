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
    private static final Map<String, Pattern> SUITE_PATTERNS_BY_GROUP = new HashMap<>();

    static {
        defineGroup(".*", "DEFAULT", "ALL", "HIGH");
        defineGroup(".*_AES_.*", "AES");
        defineGroup(".*_AES_128_.*", "AES128");
        defineGroup(".*_AES_256_.*", "AES256");
        defineGroup(".*_GCM_.*", "AESGCM");
        defineGroup(".*_CHACHA20_.*", "CHACHA20");
        defineGroup("TLS_ECDHE_.*", "ECDHE", "EECDH", "KECDHE", "KEECDH");
        defineGroup("TLS_RSA_.*", "KRSA");
        defineGroup(".*_RSA_.*", "RSA", "ARSA");
        defineGroup(".*_ECDSA_.*", "ECDSA", "AECDSA");
        defineGroup(".*_SHA", "SHA", "SHA1");
        defineGroup(".*_CBC_SHA256", "SHA256");
        defineGroup(".*_CBC_SHA384", "SHA384");
        // Groups whose suites are never offered, or do not exist in BoringSSL and the JDK.
        defineGroup("", "ANULL", "ENULL", "NULL", "ADH", "AECDH", "PSK", "SRP", "KRB5", "DSS", "ADSS");
        defineGroup("", "LOW", "MEDIUM", "EXP", "EXPORT", "MD5", "DH", "DHE", "EDH", "KDHE", "KEDH", "SSLV2", "SSLV3");
        defineGroup("", "RC4", "RC2", "DES", "3DES", "IDEA", "SEED", "CAMELLIA", "ARIA");
    }

    /// Suites that are never offered, because they are broken or have no authentication.
    private static final Pattern INSECURE_SUITE_PATTERN = Pattern.compile(".*(PSK|anon|NULL|KRB5|DES|RC4|DSS).*");

    private static final Pattern SUITE_NAME_PATTERN = Pattern.compile("[A-Z0-9]++(?:-[A-Z0-9]++)++");

    private Ciphers() {}

    private static void defineGroup(String suitePattern, String... groupNames) {
        for (var name : groupNames) {
            SUITE_PATTERNS_BY_GROUP.put(name, Pattern.compile(suitePattern));
        }
    }

    /// The suites of TLS 1.2 and earlier to offer, in order.
    ///
    /// @param cipherList for instance `DEFAULT:!AES128-SHA`; empty for all
    /// @param availableSuites suites by their names in Java
    /// @throws IllegalArgumentException with the word that is not valid
    static List<String> selectTls12Suites(String cipherList, List<String> availableSuites) {
        var chosenSuites = selectTls12SuitesOrEmpty(cipherList, availableSuites);
        if (chosenSuites.isEmpty()) {
            throw new IllegalArgumentException("tls-ciphers: none of these is offered, but "
                    + joinOpenSslNames(indexByOpenSslName(availableSuites)));
        }
        return chosenSuites;
    }

    /// Like [#selectTls12Suites], but empty if none of the suites is available.
    static List<String> selectTls12SuitesOrEmpty(String cipherList, List<String> availableSuites) {
        var suitesByOpenSslName = indexByOpenSslName(availableSuites);
        var chosenSuites = new ArrayList<String>();
        var bannedSuites = new HashSet<String>();
        for (var word : (cipherList.isBlank() ? "DEFAULT" : cipherList).split("[:, ]+|(?=@)", -1)) {
            if (word.equals("@STRENGTH")) {
                chosenSuites.sort(Comparator.comparing(suite -> suite.contains("_128_")));
            } else if (word.startsWith("!")) {
                bannedSuites.addAll(resolveSuites(word, word.substring(1), suitesByOpenSslName));
            } else if (word.startsWith("-")) {
                chosenSuites.removeAll(resolveSuites(word, word.substring(1), suitesByOpenSslName));
            } else if (word.startsWith("+")) {
                chosenSuites.sort(
                        Comparator.comparing(resolveSuites(word, word.substring(1), suitesByOpenSslName)::contains));
            } else if (!word.matches("|@SECLEVEL=[0-2]")) {
                resolveSuites(word, word, suitesByOpenSslName).stream()
                        .filter(suite -> !chosenSuites.contains(suite))
                        .forEachOrdered(chosenSuites::add);
            }
        }
        chosenSuites.removeAll(bannedSuites);
        return List.copyOf(chosenSuites);
    }

    private static List<String> resolveSuites(
            String cipherListEntry, String suiteOrGroupName, Map<String, String> suitesByOpenSslName) {
        var name = Ascii.toUpperCase(suiteOrGroupName);
        var suite = suitesByOpenSslName.get(name);
        if (suite != null) {
            return List.of(suite);
        }
        return SUITE_NAME_PATTERN.matcher(name).matches()
                ? List.of()
                : suitesInAllGroups(cipherListEntry, name, suitesByOpenSslName);
    }

    /// The suites that belong to all of the groups, whose names are joined by `+`.
    private static List<String> suitesInAllGroups(
            String cipherListEntry, String plusSeparatedGroups, Map<String, String> suitesByOpenSslName) {
        var suites = new ArrayList<>(suitesByOpenSslName.values());
        for (var name : plusSeparatedGroups.split("\\+", -1)) {
            var groupPattern = SUITE_PATTERNS_BY_GROUP.get(name);
            if (groupPattern == null) {
                throw new IllegalArgumentException("tls-ciphers: '" + cipherListEntry + "' is not supported; there are "
                        + joinOpenSslNames(suitesByOpenSslName));
            }
            suites.removeIf(suite -> !groupPattern.matcher(suite).matches());
        }
        return suites;
    }

    private static String joinOpenSslNames(Map<String, String> suitesByOpenSslName) {
        return String.join(":", suitesByOpenSslName.keySet());
    }

    private static Map<String, String> indexByOpenSslName(List<String> availableSuites) {
        var suitesByOpenSslName = new LinkedHashMap<String, String>();
        for (var suite : availableSuites) {
            if (suite.startsWith("TLS_")
                    && suite.contains("_WITH_")
                    && !INSECURE_SUITE_PATTERN.matcher(suite).matches()) {
                suitesByOpenSslName.put(openSslName(suite), suite);
            }
        }
        return suitesByOpenSslName;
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
    /// @param cipherList for instance `TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384`; empty for all
    /// @param availableSuites suites by their names in Java, which are the same here
    /// @throws IllegalArgumentException with the unknown name
    static List<String> selectTls13Suites(String cipherList, List<String> availableSuites) {
        var tls13Suites = availableSuites.stream()
                .filter(suite -> suite.startsWith("TLS_") && !suite.contains("_WITH_"))
                .filter(suite -> !suite.contains("SCSV"))
                .toList();
        if (cipherList.isBlank()) {
            return tls13Suites;
        }
        var chosenSuites = new ArrayList<String>();
        for (var word : cipherList.trim().split("[:, ]+", -1)) {
            if (!tls13Suites.contains(word)) {
                throw new IllegalArgumentException(
                        "tls-ciphersuites: unknown name '" + word + "'; there are " + String.join(":", tls13Suites));
            }
            chosenSuites.add(word);
        }
        return chosenSuites.stream().distinct().toList();
    }
}
