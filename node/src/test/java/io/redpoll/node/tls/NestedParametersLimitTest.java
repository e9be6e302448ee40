package io.redpoll.node.tls;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.security.AlgorithmParameters;
import java.security.spec.MGF1ParameterSpec;
import java.security.spec.PSSParameterSpec;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;

class NestedParametersLimitTest {
    private static final String PSS = "RSASSA-PSS";
    private static final String PSS_OID = "06092a864886f70d01010a";

    @Test
    void realParametersAreParsedAndDeeplyNestedOnesAreNot() throws Exception {
        NestedParametersLimit.install();
        var real = AlgorithmParameters.getInstance(PSS);
        real.init(new PSSParameterSpec("SHA-256", "MGF1", MGF1ParameterSpec.SHA256, 32, 1));
        assertEquals("SHA-256", parse(real.getEncoded()).getDigestAlgorithm());

        var parameters = der("30", "");
        for (int i = 0; i < 50; i++) {
            parameters = der("30", der("a0", der("30", PSS_OID + parameters)));
        }
        var nested = HexFormat.of().parseHex(parameters);
        var error = assertThrows(IOException.class, () -> parse(nested));
        assertEquals("the parameters of RSASSA-PSS are too long", error.getMessage());
    }

    private static PSSParameterSpec parse(byte[] encoded) throws Exception {
        var parameters = AlgorithmParameters.getInstance(PSS);
        parameters.init(encoded);
        return parameters.getParameterSpec(PSSParameterSpec.class);
    }

    /// An element of DER, in hexadecimal.
    private static String der(String tag, String content) {
        int length = content.length() / 2;
        return tag + (length < 128 ? "%02x" : length < 256 ? "81%02x" : "82%04x").formatted(length) + content;
    }
}
