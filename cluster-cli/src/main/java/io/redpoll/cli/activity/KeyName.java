package io.redpoll.cli.activity;

import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;

/// The name of a key, for display and for JSON. Keys and values can contain any bytes.
///
/// @param displayText the name for display, see [#displayText(byte[])]
/// @param base64UrlKey an unambiguous text for use in URLs
public record KeyName(String displayText, String base64UrlKey) {
    public static KeyName of(byte[] key) {
        return new KeyName(
                displayText(key), Base64.getUrlEncoder().withoutPadding().encodeToString(key));
    }

    /// The text, if the bytes are UTF-8 without control characters; otherwise a quoted text with escapes, as in
    /// redis-cli.
    public static String displayText(byte[] bytes) {
        try {
            var text = StandardCharsets.UTF_8
                    .newDecoder()
                    .decode(ByteBuffer.wrap(bytes))
                    .toString();
            if (text.codePoints().noneMatch(KeyName::isInvisible)) {
                return text;
            }
        } catch (CharacterCodingException binary) {
            // shown with escapes
        }
        return quoted(bytes);
    }

    /// The bytes between double quotes, with escapes for all that are not printable ASCII.
    public static String quoted(byte[] bytes) {
        var escaped = new StringBuilder("\"");
        for (byte each : bytes) {
            int value = each & 0xff;
            if (value == '"' || value == '\\') {
                escaped.append('\\').append((char) value);
            } else if (value >= 0x20 && value < 0x7f) {
                escaped.append((char) value);
            } else {
                escaped.append("\\x").append(Character.forDigit(value >> 4, 16));
                escaped.append(Character.forDigit(value & 15, 16));
            }
        }
        return escaped.append('"').toString();
    }

    /// Includes characters that change the direction of the text after them, because they could hide a part of a name.
    private static boolean isInvisible(int character) {
        return Character.isISOControl(character) || Character.getType(character) == Character.FORMAT;
    }

    /// Decodes an `base64UrlKey` to the bytes of the key.
    ///
    /// @throws IllegalArgumentException if the id is not valid
    public static byte[] decodeBase64UrlKey(String base64UrlKey) {
        return Base64.getUrlDecoder().decode(base64UrlKey);
    }
}
