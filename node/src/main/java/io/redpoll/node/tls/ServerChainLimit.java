package io.redpoll.node.tls;

import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import javax.net.ssl.X509TrustManager;

/// Refuses a server that sends many bytes of certificates besides its own and those of known authorities.
///
/// A valid chain is public, so a server without any key can send one, add a certificate, and stall. The JDK keeps all
/// of them until the handshake ends, and a crafted one takes 70 times its size.
final class ServerChainLimit implements X509TrustManager {
    /// Enough for four intermediate certificates with RSA keys of 4096 bits.
    private static final int ADDED_BYTES_MAX = 8 << 10;

    private final X509TrustManager verifier;

    ServerChainLimit(X509TrustManager verifier) {
        this.verifier = verifier;
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String keyExchange) throws CertificateException {
        var authorities = List.of(getAcceptedIssuers());
        int addedBytes = 0;
        for (int i = 1; i < chain.length; i++) {
            addedBytes += authorities.contains(chain[i]) ? 0 : chain[i].getEncoded().length;
        }
        if (addedBytes > ADDED_BYTES_MAX) {
            throw new CertificateException("the intermediate certificates exceed " + ADDED_BYTES_MAX + " bytes");
        }
        verifier.checkServerTrusted(chain, keyExchange);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String keyExchange) throws CertificateException {
        verifier.checkClientTrusted(chain, keyExchange);
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return verifier.getAcceptedIssuers();
    }
}
